using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>Requests of the Pinning Service API in a cluster of two: any peer answers for them.</summary>
[Trait("Category", "Slow")]
public sealed class PinningServiceTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task A_request_is_listed_by_the_other_peer_also_after_the_accepting_one_is_killed()
    {
        await using var cluster = await ClusterBuilder.Peers(2).StartAsync();
        var (first, second) = (cluster.Members[0].Peer, cluster.Members[1].Peer);
        var cid = InlineCids.Create(9097, 1);
        var one = await AddAsync(first, cid, "one");
        var two = await AddAsync(second, cid, "two");

        foreach (var peer in new[] { first, second })
            await Eventually.HoldsAsync(Soon, async () => await NamesAsync(peer) is "two one" ? null : await NamesAsync(peer), cluster.Logs);
        Assert.Single(await second.LinesAsync("allocations"));

        await first.KillDaemonAsync();
        Assert.Equal("two one", await NamesAsync(second));
        Assert.Equal("pinned", (await GetAsync(second, $"pins/{one}"))!["status"]!.GetValue<string>());

        // Its content stays for the other request, and goes with it.
        await RemoveAsync(second, one);
        Assert.Equal("two", await NamesAsync(second));
        Assert.Single(await second.LinesAsync("allocations"));
        await RemoveAsync(second, two);
        Assert.Equal("", await NamesAsync(second));
        Assert.Empty(await second.LinesAsync("allocations"));
    }

    private static async Task<string> AddAsync(PeerProcess peer, string cid, string name)
    {
        using var response = await peer.Http.PostAsJsonAsync(new Uri(peer.PinningService, "pins"), new { cid, name });
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!["requestid"]!.GetValue<string>();
    }

    private static async Task RemoveAsync(PeerProcess peer, string id)
    {
        using var response = await peer.Http.DeleteAsync(new Uri(peer.PinningService, $"pins/{id}"));
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
    }

    private static async Task<JsonNode?> GetAsync(PeerProcess peer, string path) =>
        JsonNode.Parse(await peer.Http.GetStringAsync(new Uri(peer.PinningService, path)));

    /// <summary>Names of the pinned requests, the newest first.</summary>
    private static async Task<string> NamesAsync(PeerProcess peer) =>
        string.Join(' ', (await GetAsync(peer, "pins"))!["results"]!.AsArray().Select(result => result!["pin"]!["name"]!.GetValue<string>()));
}
