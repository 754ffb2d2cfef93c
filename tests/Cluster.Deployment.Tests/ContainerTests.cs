namespace Cluster.Deployment.Tests;

/// <summary>The container image, run by podman.</summary>
[Collection(nameof(Containers))]
public sealed class ContainerTests(Containers containers)
{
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

    [ContainerFact]
    [Trait("Category", "Long")]
    public async Task A_peer_with_a_wildcard_endpoint_gets_ready_and_accepts_its_printed_token()
    {
        var ipfs = (await containers.PodmanAsync("run", "-d", "-p", "127.0.0.1::9200", containers.IpfsImage)).Trim();
        try
        {
            var peer = (await containers.PodmanAsync(
                "run", "-d", "--network", "container:" + ipfs, "-e", "CLUSTER_CONSENSUS_ENDPOINT=http://0.0.0.0:9200", containers.ClusterImage,
                "daemon")).Trim();
            await containers.UntilAsync("peer: ok", "exec", peer, "ipfs-cluster-service", "health", "--ready");
            var log = (await Command.TryRunAsync("podman", ["logs", peer], containers.Variables)).Error;
            Assert.Contains("listens on http://0.0.0.0:9200 without mutual TLS", log, StringComparison.Ordinal);

            using var http = new HttpClient { DefaultRequestVersion = new Version(2, 0), DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };
            var url = $"http://{(await containers.PodmanAsync("port", ipfs, "9200/tcp")).Trim()}/ipfscluster.v1.Cluster/Version";
            using var empty = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new("application/grpc") } };
            using var rejected = await http.PostAsync(url, empty);
            Assert.Equal(["16"], rejected.Headers.GetValues("grpc-status"));
            http.DefaultRequestHeaders.Authorization = new("Bearer", (await containers.PodmanAsync("exec", peer, "ipfs-cluster-service", "service-token")).Trim());
            using var accepted = await http.PostAsync(url, empty);
            Assert.EndsWith("1.1.6", await accepted.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
        finally
        {
            await containers.PodmanAsync("rm", "--force", "--depend", "--volumes", "-t", "2", ipfs);
        }
    }

    [ContainerFact]
    [Trait("Category", "Long")]
    public async Task The_shared_secret_is_the_given_one_else_the_last_one_else_that_of_the_peer()
    {
        var volume = Directory.CreateTempSubdirectory("volume-").FullName;
        string[] run = ["run", "--rm", "--network", "none", "--user", "0", "-v", volume + ":/data/ipfs-cluster"];
        string first = new('1', 64), second = new('2', 64);
        await containers.PodmanAsync([.. run, "-e", "CLUSTER_SECRET=" + first, containers.ClusterImage, "version"]);

        Assert.Equal(first, await ShareAsync());
        Assert.Equal(second, await ShareAsync("-e", "CLUSTER_SECRET=" + second));
        Assert.Equal(second, await ShareAsync());
        Directory.Delete(volume, recursive: true);

        async Task<string> ShareAsync(params string[] options)
        {
            await containers.PodmanAsync([.. run, .. options, containers.ClusterImage, "share-secret", "/data/ipfs-cluster/shared"]);
            return (await File.ReadAllTextAsync(Path.Combine(volume, "shared"))).Trim();
        }
    }
}
