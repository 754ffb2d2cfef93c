using System.Net.NetworkInformation;
using Cluster.Hosting.Configuration;
using Cluster.Service.Setup;

namespace Cluster.Service;

/// <summary>Chooses what a container runs if it is given no command: a peer with its own Kubo, or one beside another IPFS daemon.</summary>
internal static class ContainerCommand
{
    private const int KuboApiPort = 5001;

    // The manifests of Kubernetes run Kubo as a sidecar on the default address, and it may not listen yet.
    private static readonly string[] SignsOfAnotherDaemon = ["CLUSTER_IPFSHTTP_NODEMULTIADDRESS", "KUBERNETES_SERVICE_HOST"];

    public static bool IsKuboListening() =>
        IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(static listener => listener.Port == KuboApiPort);

    /// <summary>
    /// Returns the arguments of <c>ipfs-cluster-service</c>. The first start decides, and records a choice of the image's Kubo by creating
    /// the folder of its repository. A peer that later changed its IPFS daemon would find none of its content.
    /// </summary>
    public static string[] Prepare(
        ConfigurationFolder folder, IReadOnlyDictionary<string, string> environment, string packageFolder, bool isKuboListening)
    {
        bool IsSet(string variable) => environment.GetValueOrDefault(variable, "").Length > 0;
        var repository = Path.Combine(folder.Root, "ipfs");
        var isNew = !ConfigurationFolder.MayExist(folder.Configuration);
        if (isNew && File.Exists(Path.Combine(packageFolder, "ipfs")) && !isKuboListening && !SignsOfAnotherDaemon.Any(IsSet))
        {
            ConfigurationFolder.Create(folder.Root);
            ConfigurationFolder.Create(repository);
        }

        if (!Directory.Exists(repository))
            return ["daemon"];

        // The image always sets IPFS_CLUSTER_CONSENSUS, so it must not contradict an invite.
        var isInvited = IsSet(SetupOptions.InviteVariable) || IsSet(SetupOptions.InviteVariable + "_FILE");
        return isNew && !isInvited && IsSet("IPFS_CLUSTER_CONSENSUS")
            ? ["daemon", "--init", "--with-ipfs", "--consensus", environment["IPFS_CLUSTER_CONSENSUS"]]
            : ["daemon", "--init", "--with-ipfs"];
    }
}
