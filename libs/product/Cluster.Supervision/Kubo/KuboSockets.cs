using System.Net;
using Cluster.Hosting;
using Cluster.Hosting.Stores;

namespace Cluster.Supervision;

/// <summary>
/// The Unix sockets of the API and the gateway of the peer's own Kubo, in a directory that only the peer's user may enter. The command
/// <c>ipfs</c> finds them through the file <c>api</c> in the repository.
/// </summary>
internal sealed class KuboSockets(KuboRepository repository)
{
    public const string GatewayName = "kubo-gw.sock";

    private readonly SocketFolderLease _lease = SocketFolderLease.Acquire(repository.Root);

    public string Api => Path.Combine(_lease.Folder, "kubo.sock");

    public string Gateway => Path.Combine(_lease.Folder, GatewayName);

    public static string ToAddress(string path) => "/unix" + path;

    /// <summary>Returns the TCP ports that the configuration names, each with the socket that takes its place.</summary>
    public IEnumerable<KuboPort> ListPorts(KuboConfiguration kubo) =>
        ListPorts(kubo, "API", Api).Concat(ListPorts(kubo, "Gateway", Gateway));

    /// <summary>Deletes the sockets of a Kubo that was killed, because the next one could not listen on them.</summary>
    public void Clear()
    {
        if (repository.IsLocked())
            return;
        Directory.CreateDirectory(_lease.Folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        File.Delete(Api);
        File.Delete(Gateway);
    }

    /// <summary>Deletes a temporary directory. One in the repository stays, so that Kubo can also start without the peer.</summary>
    public void Release()
    {
        if (!StoreLocation.IsWithin(_lease.Folder, repository.Root))
            _lease.Dispose();
    }

    private static IEnumerable<KuboPort> ListPorts(KuboConfiguration kubo, string name, string socket)
    {
        foreach (var address in kubo.GetAddresses(name))
        {
            if (address.TryGetTcpEndPoint(out var at) && at.Port > 0)
                yield return new(at, socket);
        }
    }
}

/// <summary>A TCP port that leads to a socket of the peer's own Kubo.</summary>
public sealed record KuboPort(IPEndPoint EndPoint, string SocketPath);
