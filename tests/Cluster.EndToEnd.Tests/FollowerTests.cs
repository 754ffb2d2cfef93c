using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.FakeIpfs;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>A cluster peer publishes its configuration, and <c>ipfs-cluster-follow</c> follows it.</summary>
[Trait("Category", "EndToEnd")]
public sealed class FollowerTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly PortReservation _ports = PortReservation.Take();
    private IpfsDaemon _clusterIpfs = null!;
    private IpfsDaemon _followerIpfs = null!;
    private PeerProcess _peer = null!;

    public async ValueTask InitializeAsync()
    {
        _clusterIpfs = await IpfsDaemon.StartAsync();
        _followerIpfs = await IpfsDaemon.StartAsync();
        _peer = await ClusterBuilder.DefaultPeers().CreatePeerAsync(_clusterIpfs.ApiMultiaddress);
        await _peer.ConfigureAsync(json => json["consensus"]!["crdt"]!["trusted_peers"] = new JsonArray(_peer.Id));
        await _peer.StartDaemonAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _peer.DisposeAsync();
        await _followerIpfs.DisposeAsync();
        await _clusterIpfs.DisposeAsync();
        _ports.Dispose();
    }

    [Fact]
    public async Task A_follower_pins_what_the_cluster_pins_also_without_its_configuration_url()
    {
        var (first, second) = (InlineCids.Create(90, 0), InlineCids.Create(90, 1));
        var published = await PublishedAsync();
        await using var follower = new FollowerProcess("shared", _followerIpfs.ApiMultiaddress);
        string url;
        await using (var server = new FakeIpfsDaemon(_ => Step.Answer(200, published)))
        {
            url = $"http://127.0.0.1:{server.Port}/service.json";
            await follower.StartAsync("--init", url);
            await PinAsync(first, "first");
            await ListsAsync(follower, $"pinned               {first} first\n");
            Assert.Contains($"Config source URL: Available ({url})\nCluster Peer online: true\nIPFS peer online: true\n", await follower.RunAsync("info"), StringComparison.Ordinal);
            foreach (var path in new[] { "pins", "pins?local=true", $"pins/{first}", $"pins/{second}?local=true", "allocations" })
                Assert.Contains("\"allocations\":[]", await follower.GetAsync(path), StringComparison.Ordinal);
            Assert.Equal(0, await follower.StopAsync());
        }

        Assert.Equal($"offline              {first} first\n", await follower.RunAsync("list"));
        Assert.Contains("\nConfig in use: the one that it had at ", await follower.RunAsync("info"), StringComparison.Ordinal);

        await PinAsync(second, "second");
        await follower.StartAsync();
        await ListsAsync(follower, $"pinned               {first} first\n", $"pinned               {second} second\n");
        Assert.Equal(0, await follower.StopAsync());
    }

    /// <summary>The example of docs/share/followers.md for this cluster, kept on loopback.</summary>
    private async Task<string> PublishedAsync()
    {
        var own = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(_peer.Folder, "service.json")))!;
        return $$"""
            {
              "cluster": {
                "secret": "{{own["cluster"]!["secret"]}}",
                "listen_multiaddress": "/ip4/127.0.0.1/tcp/{{_ports.First}}",
                "peer_addresses": ["/ip4/127.0.0.1/tcp/{{_peer.SwarmPort}}/p2p/{{_peer.Id}}"],
                "mdns_interval": "0s"
              },
              "consensus": { "crdt": { "cluster_name": "{{own["consensus"]!["crdt"]!["cluster_name"]}}", "trusted_peers": ["{{_peer.Id}}"] } },
              "informer": { "disk": { "metric_type": "freespace", "metric_ttl": "30s" } },
              "datastore": { "pebble": {} }
            }
            """;
    }

    private async Task PinAsync(string cid, string name)
    {
        using var answer = await _peer.Http.PostAsync(new Uri($"pins/{cid}?name={name}", UriKind.Relative), null);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    private static Task ListsAsync(FollowerProcess follower, params string[] lines) => Eventually.HoldsAsync(
        Patience,
        async () =>
        {
            var list = await follower.RunAsync("list");
            return lines.All(line => list.Contains(line, StringComparison.Ordinal)) ? null : $"the follower lists:\n{list}";
        },
        () => follower.Log);
}
