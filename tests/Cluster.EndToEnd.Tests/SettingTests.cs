using System.Net;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>Settings of <c>service.json</c>, by their effects that show outside of the peer.</summary>
[Trait("Category", "EndToEnd")]
public sealed class SettingTests : IAsyncLifetime
{
    private IpfsDaemon _ipfs = null!;
    private PeerProcess _peer = null!;

    public async ValueTask InitializeAsync()
    {
        _ipfs = await IpfsDaemon.StartAsync();
        _peer = await ClusterBuilder.DefaultPeers().CreatePeerAsync(_ipfs.ApiMultiaddress);
    }

    public async ValueTask DisposeAsync()
    {
        await _peer.DisposeAsync();
        await _ipfs.DisposeAsync();
    }

    [Fact]
    public async Task Settings_have_the_effects_that_their_names_say()
    {
        await _peer.ConfigureAsync(json =>
        {
            Change(json, "cluster", """{"peername": "Käse", "replication_factor_min": 1, "replication_factor_max": 1, "peerstore_file": "known-peers"}""");
            json["cluster"]!["listen_multiaddress"] = new JsonArray($"/ip4/127.0.0.1/tcp/{_peer.SwarmPort}", $"/ip4/127.0.0.1/tcp/{_peer.RestPort + 5}/ws");
            Change(json, "consensus.crdt", """{"batching": {"max_batch_size": 1000, "max_batch_age": "10m"}}""");
            Change(json, "api.restapi", """
                {"headers": {"X-Cluster": ["mine"]}, "cors_allowed_origins": ["https://example.org"], "cors_max_age": "7s", "http_log_file": "rest.log", "read_timeout": "1m"}
                """);
            Change(json, "api.pinsvcapi", """{"basic_auth_credentials": {"me": "secret"}}""");
            Change(json, "api.ipfsproxy", """{"log_file": "proxy.log"}""");
            Change(json, "allocator.balanced", """{"allocate_by": ["tag:region"]}""");
            Change(json, "informer", """{"tags": {"metric_ttl": "30s", "tags": {"region": "eu"}}, "disk": {"metric_ttl": "30s", "metric_type": "reposize"}}""");
            Change(json, "observations.metrics", $$"""{"enable_stats": true, "prometheus_endpoint": "/dns4/localhost/tcp/{{MetricsPort}}"}""");
            Change(json, "datastore.pebble", """{"folder": "second-disk"}""");
            Change(json, "datastore.pebble.pebble_options", """{"cache_size_bytes": 1000}""");
        });
        await _peer.StartDaemonAsync();

        var id = await GetAsync("id");
        Assert.Equal("Käse", id["peername"]!.GetValue<string>());
        Assert.Contains($"/ip4/127.0.0.1/tcp/{_peer.RestPort + 5}/ws/p2p/{_peer.Id}", id["addresses"]!.AsArray().Select(address => address!.GetValue<string>()));
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri("version", UriKind.Relative)) { Headers = { { "Origin", "https://example.org" } } };
        using var version = await _peer.Http.SendAsync(request);
        Assert.Equal("mine", Assert.Single(version.Headers.GetValues("X-Cluster")));
        Assert.Equal("https://example.org", Assert.Single(version.Headers.GetValues("Access-Control-Allow-Origin")));
        using var unauthorized = await _peer.Http.GetAsync(new Uri(_peer.PinningService, "pins"));
        Assert.Equal(HttpStatusCode.Unauthorized, unauthorized.StatusCode);
        using var proxied = await _peer.Http.PostAsync(new Uri(_peer.Proxy, "api/v0/version"), null);
        Assert.Equal(HttpStatusCode.OK, proxied.StatusCode);

        Assert.Equal("eu", (await GetMetricAsync("tag:region"))["value"]!.GetValue<string>());
        Assert.True((await GetMetricAsync("reposize"))["valid"]!.GetValue<bool>());

        // A lone pin is answered before max_batch_age.
        using var pinned = await _peer.Http.PostAsync(new Uri($"pins/{InlineCids.Create(79, 0)}", UriKind.Relative), null);
        var answer = await pinned.Content.ReadAsStringAsync();
        Assert.True(pinned.IsSuccessStatusCode, answer);
        var pin = JsonNode.Parse(answer)!;
        Assert.Equal((1, 1), (pin["replication_factor_min"]!.GetValue<int>(), pin["replication_factor_max"]!.GetValue<int>()));

        Assert.Contains("# TYPE ", await _peer.Http.GetStringAsync(new Uri($"http://127.0.0.1:{MetricsPort}/metrics")), StringComparison.Ordinal);

        Assert.Equal(["consensus", "tracker"], Directory.EnumerateDirectories(Path.Combine(_peer.Folder, "second-disk")).Select(Path.GetFileName).Order());
        Assert.False(Directory.Exists(Path.Combine(_peer.Folder, "consensus")));
        Assert.Contains("datastore.pebble.pebble_options.cache_size_bytes has no effect", _peer.Log, StringComparison.Ordinal);

        Assert.Equal(0, await _peer.StopDaemonAsync());
        Assert.True(File.Exists(Path.Combine(_peer.Folder, "known-peers")));
        Assert.Contains("/version", await File.ReadAllTextAsync(Path.Combine(_peer.Folder, "rest.log")), StringComparison.Ordinal);
        Assert.Contains("/api/v0/version", await File.ReadAllTextAsync(Path.Combine(_peer.Folder, "proxy.log")), StringComparison.Ordinal);
    }

    private int MetricsPort => _peer.RestPort + 4;

    private static void Change(JsonObject json, string path, string values)
    {
        var section = path.Split('.').Aggregate((JsonNode)json, static (at, name) => at[name]!);
        foreach (var (key, value) in JsonNode.Parse(values)!.AsObject())
            section[key] = value?.DeepClone();
    }

    private async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await _peer.Http.GetStringAsync(new Uri(path, UriKind.Relative)))!;

    /// <summary>Waits for the first metric with a name, which is published soon after the start.</summary>
    private async Task<JsonNode> GetMetricAsync(string name)
    {
        JsonArray metrics = [];
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () =>
        {
            metrics = JsonNode.Parse(await _peer.Http.GetStringAsync(new Uri($"monitor/metrics/{name}", UriKind.Relative)))!.AsArray();
            return metrics.Count > 0 ? null : $"there is no metric {name}";
        });
        return metrics[0]!;
    }
}
