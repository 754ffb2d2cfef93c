using System.Text;
using System.Text.Json.Nodes;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Cluster.Testing.FakeIpfs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Follow.Tests;

public sealed class FetchedConfigurationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("fetched-").FullName;

    private ConfigurationContext Context => new() { Folder = Path.Combine(_folder, "mine") };

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("cluster.peerstore_file", "../notes.txt")]
    [InlineData("cluster.peerstore_file", "FOLDER-other/notes.txt")]
    [InlineData("cluster.peerstore_file", "./identity.json")]
    [InlineData("cluster.peerstore_file", "consensus/CURRENT")]
    [InlineData("api.restapi.http_log_file", "logs/../../log")]
    [InlineData("api.restapi.ssl_cert_file", "../cert")]
    [InlineData("api.pinsvcapi.ssl_key_file", "../key")]
    [InlineData("api.ipfsproxy.log_file", "../log")]
    [InlineData("api.restapi.http_listen_multiaddress", "/unixFOLDER-other/socket")]
    [InlineData("ipfs_connector.ipfshttp.node_multiaddress", "/unixFOLDER/../socket")]
    [InlineData("observations.metrics.prometheus_endpoint", "/unixFOLDER/../socket")]
    [InlineData("consensus.raft.data_folder", "data")]
    [InlineData("datastore.pebble.folder", "..")]
    [InlineData("kubo.binary", "x")]
    [InlineData("kubo.folder", "..")]
    [InlineData("datastore.badger3.folder", "../data")]
    public void A_fetched_path_outside_the_folder_or_onto_own_data_is_rejected(string key, string value)
    {
        var error = Assert.Throws<ConfigurationException>(() => ConfigurationLoader.LoadFetched(Publish(key, value), "source", Context));

        Assert.StartsWith($"the fetched configuration sets {string.Join('.', key.Split('.')[^2..])} ", error.Message);
    }

    [Fact]
    public void Paths_in_the_folder_and_those_of_the_operator_are_used()
    {
        const string Key = "cluster.peerstore_file";
        var chosen = Context with { Environment = new Dictionary<string, string> { ["CLUSTER_PEERSTOREFILE"] = "../chosen" } };

        Assert.Equal("peers", ConfigurationLoader.LoadFetched(Publish(Key, "peers"), "source", Context).Cluster.PeerstoreFile);
        Assert.Equal("../chosen", ConfigurationLoader.LoadFetched(Publish(Key, "../x"), "source", chosen).Cluster.PeerstoreFile);
        Assert.Equal("../x", ConfigurationLoader.Load(Publish(Key, "../x"), Context).Cluster.PeerstoreFile);
    }

    [Fact]
    public async Task A_follower_names_a_rejected_path_and_does_not_keep_the_configuration()
    {
        await using var server = new FakeIpfsDaemon(_ => Step.Answer(200, Publish("cluster.peerstore_file", "../notes.txt")));

        var error = await Assert.ThrowsAsync<Hosting.StartupException>(() => FollowAsync($"127.0.0.1:{server.Port}"));

        Assert.Contains("CLUSTER_PEERSTOREFILE", error.Message);
        Assert.False(File.Exists(Path.Combine(Context.Folder, "fetched-service.json")));
    }

    [Fact]
    public async Task A_follower_ignores_the_disks_of_the_publisher()
    {
        await using var server = new FakeIpfsDaemon(_ => Step.Answer(200, Publish("datastore.pebble.folder", "../disk")));

        Assert.Empty((await FollowAsync($"127.0.0.1:{server.Port}")).Pebble.Folder);
    }

    [Theory]
    [InlineData("badger")]
    [InlineData("badger3")]
    [InlineData("leveldb")]
    [InlineData("pebble")]
    public async Task A_follower_takes_over_whichever_datastore_v1_1_6_has_left(string kind)
    {
        var follower = Follower.Find(_folder, "mine", new Dictionary<string, string>())!;
        var root = Directory.CreateDirectory(follower.Folder.Root).FullName;
        var sample = GoldenFiles.GetCommittedPath("files", "folders", kind + ".tar.xz");
        using (var tar = System.Diagnostics.Process.Start("tar", ["-xJf", sample, "-C", root]))
            await tar.WaitForExitAsync();
        var published = ConfigurationLoader.LoadFetched(Publish("cluster.peername", "origin"), "source", follower.CreateContext());

        // The services get the configuration as text.
        var configuration = ConfigurationLoader.Load(FollowerConfiguration.Create(published, follower).ToJson(), follower.CreateContext());

        var database = Hosting.Configuration.DatabaseFolder.Get(root, configuration, "consensus");
        Assert.Equal(Path.Combine(root, "consensus"), database);
        Assert.StartsWith("took over 5 pins", Pinset.Takeover.StateTakeover.Run(database, configuration, new(), default)!.Message);
    }

    [Theory]
    [InlineData("CLUSTER_FOLLOWERMODE", "true", null)]
    [InlineData("CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS", "/ip4/127.0.0.1/tcp/1", null)]
    [InlineData("CLUSTER_METRICS_ENABLESTATS", "true", "CLUSTER_METRICS_ENABLESTATS has no effect: a follower sets it itself")]
    [InlineData("CLUSTER_PEERNAEM", "mine", "CLUSTER_PEERNAEM has no effect: there is no such variable")]
    [InlineData("CLUSTER_IPFSPROXY_LOGFILE", "log", "CLUSTER_IPFSPROXY_LOGFILE has no effect: this peer does not run api.ipfsproxy")]
    public void A_follower_names_a_variable_without_effect(string variable, string value, string? expected)
    {
        var given = new Dictionary<string, string> { [variable] = value };
        var follower = Follower.Find(_folder, "mine", given)!;
        var published = ConfigurationLoader.LoadFetched(Publish("cluster.peername", "origin"), "source", follower.CreateContext());

        var lines = FollowerConfiguration.DescribeIgnored(FollowerConfiguration.Create(published, follower), given);

        Assert.Equal(expected is null ? [] : [expected], lines.Select(static line => line.Split(". ")[0]));
    }

    [Fact]
    public async Task A_gateway_on_localhost_is_followed_to_its_subdomain()
    {
        await using var content = new FakeIpfsDaemon(_ => Step.Answer(200, Publish("cluster.peername", "redirected")));
        var host = $"photos.test.ipns.localhost:{content.Port}";
        await using var gateway = new FakeIpfsDaemon(
            _ => [Step.Text($"HTTP/1.1 301 Moved Permanently\r\nLocation: http://{host}/\r\nContent-Length: 0\r\n\r\n")]);

        Assert.Equal("redirected", (await FollowAsync($"localhost:{gateway.Port}")).Cluster.PeerName);
        Assert.Contains(Assert.Single(content.Received).Headers, header => header.Value == host);
    }

    [Fact]
    public async Task An_upgraded_peer_keeps_the_paths_that_it_used_and_takes_no_new_one()
    {
        const string Key = "datastore.pebble.folder";
        var published = Publish(Key, "../disk");
        await using var server = new FakeIpfsDaemon(_ => Step.Answer(200, published));
        WriteFolder(server, releasedCache: published);

        // The first start replaces the cache.
        await LoadPeerAsync();
        var restarted = await LoadPeerAsync();
        Assert.Equal("../disk", restarted.Pebble.Folder);
        Assert.Contains(restarted.Log, line => line.Level == "WARN" && line.Message.EndsWith("set CLUSTER_PEBBLE_FOLDER"));

        published = Publish(Key, "../other");
        Assert.Contains("is not inside", (await Assert.ThrowsAsync<Hosting.StartupException>(LoadPeerAsync)).Message);
    }

    [Fact]
    public async Task A_fetched_program_is_rejected_although_the_former_release_cached_it()
    {
        await using var server = new FakeIpfsDaemon(_ => Step.Answer(200, Publish("kubo.binary", "x")));
        WriteFolder(server, releasedCache: Publish("kubo.binary", "x"));

        Assert.Contains("is a program to run", (await Assert.ThrowsAsync<Hosting.StartupException>(LoadPeerAsync)).Message);
    }

    [Fact]
    public async Task Neither_a_follower_nor_the_cache_of_this_release_inherits_a_path()
    {
        var published = Publish("cluster.peerstore_file", "../notes.txt");
        await using var server = new FakeIpfsDaemon(_ => Step.Answer(200, published));
        WriteFolder(server, releasedCache: published);
        Dictionary<string, string> environment = [];
        Task StartAsync() => Follower.Find(_folder, "mine", environment)!.LoadConfigurationAsync(NullLoggerFactory.Instance, default);
        Assert.Contains("is not inside", (await Assert.ThrowsAsync<Hosting.StartupException>(StartAsync)).Message);

        environment["CLUSTER_PEERSTOREFILE"] = "peers";
        await StartAsync();

        Assert.Contains("is not inside", (await Assert.ThrowsAsync<Hosting.StartupException>(LoadPeerAsync)).Message);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_configuration_published_with_a_byte_order_mark_is_read_and_cached(string encoding)
    {
        var body = Encoding.GetEncoding(encoding).GetBytes("\uFEFF" + Publish("cluster.peername", "saved"));
        var head = Step.Text($"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\n\r\n");
        var answers = new Queue<IReadOnlyList<Step>>([[head, new Step.Send(body)], Step.Answer(503, "away")]);
        await using var server = new FakeIpfsDaemon(_ => answers.Dequeue());
        WriteFolder(server);

        Assert.Equal("saved", (await LoadPeerAsync()).Cluster.PeerName);
        Assert.Equal("saved", (await LoadPeerAsync()).Cluster.PeerName);
    }

    private void WriteFolder(FakeIpfsDaemon server, string? releasedCache = null)
    {
        var url = $"http://127.0.0.1:{server.Port}/";
        Directory.CreateDirectory(Context.Folder);
        File.WriteAllText(Path.Combine(Context.Folder, "service.json"), DefaultConfiguration.SourceOnly(url));
        if (releasedCache is null)
            return;
        File.WriteAllText(
            Path.Combine(Context.Folder, "fetched-service.json"),
            $$"""{"source": "{{url}}", "fetched_at": "2026-01-01T00:00:00Z", "configuration": {{releasedCache}} }""");
    }

    private async Task<ClusterConfiguration> LoadPeerAsync() =>
        (await ConfigurationFile.LoadAsync(Context.Folder, Context.Environment, checkTlsFiles: false, _ => { }, default)).Configuration;

    private async Task<ClusterConfiguration> FollowAsync(string gateway)
    {
        var environment = new Dictionary<string, string> { ["IPFS_GATEWAY"] = gateway };
        Assert.Equal(0, (await FollowRun.RunAsync(_folder, ["mine", "init", "photos.test"], environment)).ExitCode);
        var follower = Follower.Find(_folder, "mine", environment)!;
        return (await follower.LoadConfigurationAsync(NullLoggerFactory.Instance, CancellationToken.None)).Configuration;
    }

    private string Publish(string key, string value)
    {
        var root = JsonNode.Parse(DefaultConfiguration.Create("crdt", "pebble", new byte[32], Context).ToJson())!;
        var names = key.Split('.');
        var section = names[..^1].Aggregate(root, (node, name) => node[name] ??= new JsonObject());
        section[names[^1]] = value.Replace("FOLDER", Context.Folder, StringComparison.Ordinal);
        return root.ToJsonString();
    }
}
