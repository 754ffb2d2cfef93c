using System.Security.Cryptography;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;

namespace Cluster.Service;

/// <summary>
/// The IPFS network of the Kubo containers of a Compose file, in a volume that they share: a swarm key in hexadecimal, or the word
/// <c>public</c>. <c>kubo-settings.sh</c> gives it to each new repository.
/// </summary>
internal static class SharedNetwork
{
    public const string FileVariable = "IPFS_NETWORK_FILE";

    private const string Operation = "choosing the IPFS network";
    private const int KeyLength = 64;

    /// <summary>Writes the file. The first start decides, so call this before the peer in the folder has a configuration.</summary>
    /// <exception cref="StartupException">The variable <c>IPFS_NETWORK</c> is invalid, missing, or contradicts the first start.</exception>
    public static void Write(string path, ConfigurationFolder folder, IReadOnlyDictionary<string, string> environment)
    {
        var wanted = environment.GetValueOrDefault("IPFS_NETWORK", "").ToLowerInvariant();
        if (wanted is not ("" or IpfsNetworks.Public or IpfsNetworks.Private) && !IsKey(wanted))
            throw new StartupException(Operation, "IPFS_NETWORK is private, public, or the 64 hexadecimal digits of a swarm key");
        try
        {
            // The copy keeps a private cluster private if the shared volume is lost. A peer without one is from 2.5.0, and public.
            string[] paths = [Path.Combine(folder.Root, "ipfs-network"), path];
            var network = paths.Where(File.Exists).Select(static file => File.ReadAllText(file).Trim()).FirstOrDefault()
                ?? (File.Exists(folder.Configuration) ? IpfsNetworks.Public : Choose(wanted, environment));
            if (wanted.Length > 0 && wanted != network && !(wanted == IpfsNetworks.Private && IsKey(network)))
                throw new StartupException(Operation, "the volumes belong to another network than IPFS_NETWORK names: unset it");
            foreach (var file in paths.Where(static file => !File.Exists(file)))
                ConfigurationFolder.WriteSecret(file, network + "\n");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(Operation, error.Message, error);
        }
    }

    private static bool IsKey(string text) => text.Length == KeyLength && text.All(char.IsAsciiHexDigit);

    private static string Choose(string wanted, IReadOnlyDictionary<string, string> environment)
    {
        if (wanted is not ("" or IpfsNetworks.Private))
            return wanted;
        return environment.GetValueOrDefault("CLUSTER_PEERADDRESSES", "").Length == 0
            ? RandomNumberGenerator.GetHexString(KeyLength, lowercase: true)
            : throw new StartupException(
                Operation, "this peer joins a cluster: set IPFS_NETWORK to public, or to the last line of a member's swarm.key");
    }
}
