using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Two peers that can talk, beside IPFS daemons that cannot.</summary>
[Trait("Category", "EndToEnd")]
public sealed class StalledFetchTests
{
    [KuboFact]
    public async Task Pins_are_copied_over_the_clusters_connection_and_their_status_says_so()
    {
        await using var cluster = await ClusterBuilder.Peers(2).With(json =>
        {
            PeerSettings.DisableRepinning(json);
            json["ipfs_connector"]!["ipfshttp"]!["pin_timeout"] = "3s";
        }).StartAsync();
        var (source, target) = (cluster.Members[0], cluster.Members[1]);
        await target.Ipfs.CallAsync("swarm/filters/add?arg=/ip4/127.0.0.0/ipcidr/8");
        await target.Ipfs.CallAsync($"swarm/disconnect?arg=/p2p/{source.Ipfs.Id}");

        // The first pin runs into its timeout, and the others get their blocks while they run.
        foreach (var (import, options) in new[] { ("chunker=size-2000", ""), ("cid-version=1", "replication=2"), ("", "mode=direct") })
        {
            var file = IpfsContent.CreateFile(400_000);
            var cid = await source.Ipfs.AddFileAsync(file, import);
            await source.Peer.PinAsync(cid, options);

            await Eventually.HoldsAsync(
                TimeSpan.FromMinutes(1),
                async () => (string?)(await GetCopyAsync($"pins/{cid}", target))?["status"] == "pinned" ? null : "it is not pinned",
                cluster.Logs);

            Assert.Equal(options != "mode=direct", await target.Ipfs.HasFileAsync(cid, file));
            Assert.Equal("cluster", (string?)(await GetCopyAsync($"pins/{cid}", target))!["fetch_route"]);
            Assert.Null((await GetCopyAsync($"pins/{cid}", source))!["fetch_route"]);
            var pin = await source.Peer.Http.GetStringAsync(new Uri(source.Peer.Rest, $"api/v1/pins/{cid}"));
            Assert.Contains("PIN_COPY_ROUTE_CLUSTER", pin);
        }

        // A list travels between the peers in another format.
        Assert.Equal("cluster", (string?)(await GetCopyAsync("pins", target))!["fetch_route"]);

        async Task<JsonNode?> GetCopyAsync(string path, ClusterMember holder)
        {
            var lines = await source.Peer.Http.GetStringAsync(new Uri(source.Peer.Rest, path));
            return JsonNode.Parse(lines.Split('\n')[0])!["peer_map"]![holder.Id];
        }
    }
}
