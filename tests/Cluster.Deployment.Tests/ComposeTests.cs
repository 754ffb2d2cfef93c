using System.Text.Json.Nodes;

namespace Cluster.Deployment.Tests;

/// <summary>The compose files, started with nothing prepared.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed class ComposeTests(Containers containers, ComposeFixture compose) : IClassFixture<ComposeFixture>, IAsyncLifetime
{
    private readonly string _project = $"test{Guid.NewGuid():N}"[..16];
    private string _file = "compose.yaml";

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await ComposeAsync("down", "--volumes", "--timeout", "5");

    [ContainerFact]
    public async Task Three_peers_find_each_other_and_serve_a_file_on_the_published_ports()
    {
        await UpAsync();
        await UntilAsync("cluster0 | Sees 2 other peers", "cluster0", "peers", "ls");
        // Accepted once the metrics of all three have arrived.
        await UntilAsync(Containers.Cid, "cluster0", "pin", "add", "--replication", "3", Containers.Cid);

        var cid = await AddAndReadAsync("cluster0", "ipfs0", copies: 3);
        await UntilAsync("cluster2             : PINNED", "cluster2", "status", cid);
        Assert.NotEqual(await ReadTokenAsync("cluster0"), await ReadTokenAsync("cluster1"));
        await ReadLinkAsync("cluster0", "cluster1", "cluster2");
    }

    [ContainerFact]
    public async Task Services_in_containers_of_their_own_use_mutual_TLS_and_are_restarted_alone()
    {
        _file = "deploy/compose-services.yaml";
        await UpAsync();
        await UntilAsync("| Sees 0 other peers", "gateway", "id");
        var token = await ReadTokenAsync("gateway");
        await ComposeAsync("up", "-d");
        foreach (var service in new[] { "tracker", "consensus", "connector", "monitor", "gateway" })
            await containers.PodmanAsync("restart", "-t", "10", Container(service));

        // Only a pin with a replication factor needs the metrics of the monitor.
        await UntilAsync(Containers.Cid, "gateway", "pin", "add", "--replication", "1", Containers.Cid);
        await UntilAsync(": PINNED", "gateway", "status", await AddAndReadAsync("gateway", "ipfs", copies: 1));
        await ReadLinkAsync("gateway");
        Assert.Equal(token, await ReadTokenAsync("tracker"));
        var log = await ComposeAsync("logs");
        Assert.Contains("starting Cluster.Micro", log);
        Assert.DoesNotMatch("without mutual TLS|has no effect|go-libp2p Resource|pebble", log);
    }

    [ContainerFact]
    public async Task The_compose_file_of_the_last_release_runs_with_the_new_image()
    {
        await ComposeAsync("build");
        _file = Path.Combine(compose.Context.Folder, "deploy", "released.yaml");
        await File.WriteAllTextAsync(_file, await Command.RunAsync("git", ["show", "11cbb5e4:deploy/compose-services.yaml"]));

        await ComposeAsync("up", "-d");

        await UntilAsync(Containers.Cid, "gateway", "pin", "add", "--replication", "1", Containers.Cid);
        await UntilAsync(": PINNED", "gateway", "status", Containers.Cid);
    }

    [ContainerFact]
    public async Task Three_peers_also_start_with_podman_compose()
    {
        try
        {
            await compose.UpWithPodmanAsync(_project, "deploy/compose.yaml");

            await containers.UntilAsync("cluster0 | Sees 2 other", "exec", _project + "_cluster0_1", "ipfs-cluster-ctl", "peers", "ls");
        }
        finally
        {
            // Removes the containers too.
            await containers.PodmanAsync("network", "rm", "--force", "-t", "2", _project + "_default");
        }
    }

    /// <summary>Checks what the variables of the tests would hide, then starts the file.</summary>
    private async Task UpAsync()
    {
        var defaults = JsonNode.Parse(await Command.RunAsync("docker-compose", ["-f", _file, "config", "--format", "json"]))!;
        var services = defaults["services"]!.AsObject().Select(service => service.Value!).ToArray();
        var ports = services.SelectMany(service => service["ports"]?.AsArray() ?? []).Where(port => (int)port!["target"]! != 9096);
        Assert.Equal(
            ["127.0.0.1:9094", "127.0.0.1:9095", "127.0.0.1:9097", "127.0.0.1:9098"],
            ports.Select(port => $"{port!["host_ip"]}:{port["published"]}").Order());
        Assert.All(services, service => Assert.Matches(@"^(localhost/cluster-micro|[\w.]+/ipfs/kubo:v[\d.]+)$", (string?)service["image"]));
        Assert.All(
            services.Select(service => service["environment"]).Where(variables => variables?["CLUSTER_PEERNAME"] is not null),
            variables => Assert.Equal("false", (string?)variables!["CLUSTER_DISABLEREPINNING"]));

        await ComposeAsync("up", "-d");
    }

    /// <summary>Adds a file through the REST API, finds it through the other ports and returns its CID.</summary>
    private async Task<string> AddAndReadAsync(string peer, string ipfs, int copies)
    {
        using var http = new HttpClient();
        using var form = new MultipartFormDataContent { { new StringContent(_project), "file", "name.txt" } };
        using var added = await http.PostAsync(await UrlAsync(peer, 9094, $"add?replication={copies}"), form);
        var cid = (string)JsonNode.Parse(await added.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["cid"]!;

        Assert.Equal(_project, (await containers.PodmanAsync("exec", Container(ipfs), "ipfs", "cat", "--offline", cid)).Trim());
        await containers.PodmanAsync("exec", Container(ipfs), "sh", "-c", "test -s $IPFS_PATH/swarm.key");
        Assert.Equal(_project, await http.GetStringAsync(await UrlAsync(peer, 9098, "ipfs/" + cid)));
        using var forwarded = await http.PostAsync(await UrlAsync(peer, 9095, "api/v0/cat?arg=" + cid), null);
        Assert.Equal(_project, await forwarded.Content.ReadAsStringAsync());
        Assert.Contains(cid, await http.GetStringAsync(await UrlAsync(peer, 9097, "pins/" + cid)));
        return cid;
    }

    /// <summary>Adds a file through the first peer, and opens its link at the published port and at the address of every peer.</summary>
    private async Task ReadLinkAsync(params string[] peers)
    {
        var api = await UrlAsync(peers[0], 9094, "");
        var link = await SharedFile.AddAsync(["env"], ["--host", $"/ip4/{api.Host}/tcp/{api.Port}"]);
        Assert.StartsWith("http://127.0.0.1:9098/ipfs/", link);

        await SharedFile.ReadAsync(["env"], link, (await UrlAsync(peers[0], 9098, "")).Authority);
        foreach (var peer in peers)
        {
            var address = await containers.PodmanAsync(
                "inspect", "--format", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", Container(peer));
            await SharedFile.ReadAsync(["env"], link, $"{address.Trim()}:9098");
        }
    }

    private async Task<Uri> UrlAsync(string service, int port, string path) =>
        new($"http://{(await containers.PodmanAsync("port", Container(service), $"{port}/tcp")).Trim()}/{path}");

    private Task<string> ReadTokenAsync(string service) =>
        containers.PodmanAsync("exec", Container(service), "ipfs-cluster-service", "service-token");

    private Task<string> UntilAsync(string expected, string service, params string[] arguments) =>
        containers.UntilAsync(expected, ["exec", Container(service), "ipfs-cluster-ctl", .. arguments]);

    private Task<string> ComposeAsync(params string[] arguments) => compose.RunAsync(_project, _file, arguments);

    private string Container(string service) => $"{_project}-{service}-1";
}
