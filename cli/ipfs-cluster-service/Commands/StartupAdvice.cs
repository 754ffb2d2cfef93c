using Cluster.Hosting;
using Cluster.Hosting.Configuration;

namespace Cluster.Service.Commands;

/// <summary>Says what to do about the errors that keep the wording of v1.1.6, which names no cure.</summary>
internal static class StartupAdvice
{
    /// <summary>Returns the advice; null if the message of the error is enough.</summary>
    public static string? Find(StartupException error, ConfigurationFolder folder)
    {
        if (File.Exists(folder.Root))
            return $"{folder.Root} is a file. --config takes the directory that holds service.json.";
        return error.Cause switch
        {
            StartupCause.PeerNotRunning or StartupCause.ConfigurationNotLoaded when !ConfigurationFolder.MayExist(folder.Configuration) =>
                $"there is no peer in {folder.Root}. Create one with \"ipfs-cluster-service daemon --init --with-ipfs\", "
                + "or name its directory with --config.",
            StartupCause.PeerNotRunning =>
                "start it with \"ipfs-cluster-service daemon\", or name the directory of another peer with --config.",
            StartupCause.DirectoryLocked =>
                "a peer is running in this directory. Stop it first; for a second peer, name another directory with --config.",
            StartupCause.InvalidPeerAddress =>
                "the address of a peer has the form /ip4/10.0.0.1/tcp/9096/p2p/ID. \"ipfs-cluster-ctl id\" on that peer prints it.",
            _ => null,
        };
    }
}
