using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests;

public sealed class TimeZoneTests
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task The_expiry_and_the_creation_of_a_pin_are_in_the_zone_of_the_peer()
    {
        await using var cluster = await ClusterBuilder.Peers(1).CreateAsync();
        cluster.Peer.Variables["TZ"] = "Asia/Tokyo";
        await cluster.Peer.StartDaemonAsync();
        var cid = InlineCids.Create(131, 0);
        (await cluster.Peer.Http.PostAsync($"pins/{cid}?expire-in=1h", null)).EnsureSuccessStatusCode();

        var pin = JsonNode.Parse(await cluster.Peer.Http.GetStringAsync($"allocations/{cid}"))!;

        Assert.All(["expire_at", "timestamp"], field => Assert.EndsWith("+09:00", (string?)pin[field]));
    }
}
