using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

[Collection(ThreePeersCollection.Name)]
[Trait("Category", "Slow")]
public sealed class CopyReportTests(ThreePeerFixture peers)
{
    [Fact]
    public Task Every_peer_reports_its_copies() => Eventually.HoldsAsync(TimeSpan.FromMinutes(1), async () =>
    {
        var summary = await peers.First.Peer.Http.GetStringAsync(new Uri(peers.First.Peer.Rest, "api/v1/copies:count"));
        var present = JsonNode.Parse(summary)!["peers"]!.AsArray().Count(peer => (string?)peer!["state"] == "PEER_STATE_PRESENT");
        return present == peers.Cluster.Members.Count ? null : summary;
    }, peers.Cluster.Logs);
}
