using System.Security.Cryptography;

namespace Cluster.Deployment.Tests;

/// <summary>The files in <c>deploy/</c> for containers, run by podman.</summary>
[Collection(nameof(Containers))]
public sealed class ContainerTests(Containers containers)
{
    private static Dictionary<string, string> NewCluster() => new(StringComparer.Ordinal)
    {
        ["CLUSTER_SECRET"] = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32)),
        // Ports of the system's choice on loopback.
        ["REST_LISTEN"] = "127.0.0.1:",
        ["LIBP2P_LISTEN"] = "127.0.0.1:",
    };

    [ContainerFact]
    [Trait("Category", "Long")]
    public async Task Three_peers_of_the_compose_file_find_each_other_and_pin()
    {
        await using var cluster = await containers.ComposeAsync("deploy/compose.yaml", NewCluster());
        await containers.UntilAsync("cluster0 | Sees 2 other peers", "exec", cluster["cluster0"], "ipfs-cluster-ctl", "peers", "ls");
        // Accepted once the metrics of all three have arrived.
        await containers.UntilAsync(Containers.Cid, "exec", cluster["cluster0"], "ipfs-cluster-ctl", "pin", "add", "--replication", "3", Containers.Cid);
        var status = await containers.UntilAsync("cluster2             : PINNED", "exec", cluster["cluster2"], "ipfs-cluster-ctl", "status", Containers.Cid);
        Assert.Contains(Containers.Cid, status, StringComparison.Ordinal);
    }

    [ContainerFact]
    [Trait("Category", "Long")]
    public async Task Services_in_containers_of_their_own_pin_and_are_replaced_alone()
    {
        var certificate = Directory.CreateTempSubdirectory("certificate-").FullName;
        File.SetUnixFileMode(certificate, (UnixFileMode)0b111_101_101);
        await Command.RunAsync("deploy/container/certificate", [certificate]);
        await using (var peer = await containers.ComposeAsync("deploy/compose-services.yaml", new Dictionary<string, string>(NewCluster()) { ["CERTIFICATE"] = certificate }))
        {
            await containers.UntilAsync("| Sees 0 other peers", "exec", peer["gateway"], "ipfs-cluster-ctl", "id");
            foreach (var service in new[] { "tracker", "consensus", "connector", "monitor", "gateway" })
                await containers.PodmanAsync("restart", "-t", "10", peer[service]);
            // Only a pin with a replication factor needs the metrics of the monitor.
            await containers.UntilAsync(Containers.Cid, "exec", peer["gateway"], "ipfs-cluster-ctl", "pin", "add", "--replication", "1", Containers.Cid);
            await containers.UntilAsync(": PINNED", "exec", peer["gateway"], "ipfs-cluster-ctl", "status", Containers.Cid);
        }

        Directory.Delete(certificate, recursive: true);
    }

    [ContainerFact]
    [Trait("Category", "Long")]
    public async Task A_volume_of_root_is_given_to_the_user_of_the_image_and_initialized_once()
    {
        var volume = Directory.CreateTempSubdirectory("volume-").FullName;
        string[] run = ["run", "--rm", "--user", "0", "-v", volume + ":/data/ipfs-cluster", "-e", "IPFS_CLUSTER_CONSENSUS=raft", containers.ClusterImage, "--version"];
        Assert.Contains("Initializing default configuration...", await containers.PodmanAsync(run), StringComparison.Ordinal);
        Assert.Contains("Found IPFS cluster configuration at /data/ipfs-cluster", await containers.PodmanAsync(run), StringComparison.Ordinal);

        var settings = Path.Combine(volume, "service.json");
        Assert.Contains("\"raft\": {", await File.ReadAllTextAsync(settings), StringComparison.Ordinal);
        Assert.Equal("1000:1000\n", await Command.RunAsync("stat", ["-c", "%u:%g", settings]));
        Directory.Delete(volume, recursive: true);
    }
}
