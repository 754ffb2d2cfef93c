using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>Tasks of users of three peers in Raft mode other than pinning: the same as in CRDT mode, with the same result.</summary>
[Trait("Category", "Slow")]
public sealed class RaftApiTests : IAsyncLifetime
{
    private const int Family = 9100;

    private LocalCluster _cluster = null!;

    private IReadOnlyList<PeerProcess> Peers => _cluster.Peers;

    public async ValueTask InitializeAsync() => _cluster = await RaftSteps.Describe(3).StartAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Adds_all_three_apis_expiry_and_repinning_work()
    {
        foreach (var peer in Peers)
        {
            foreach (var metric in (string[])["ping", "freespace"])
            {
                await _cluster.ShowsAsync(async () => (await peer.JsonAsync($"monitor/metrics/{metric}"))!.AsArray().Count is var count && count == 3
                    ? null
                    : $"{peer.Id} has {count} metrics \"{metric}\"");
            }
        }

        await ShowsWhoLeadsAsync();
        await AddAsync(Peers[0], Peers[1]);
        await UseProxyAsync(Peers[1], Peers[2]);
        await UsePinningServiceAsync(Peers[2], Peers[0]);
        await ExpireAsync(Peers[0], Peers[1]);
        await LosePeerAsync();
    }

    private async Task ShowsWhoLeadsAsync()
    {
        // A peer that is ready may not have heard of the latest election.
        await _cluster.ShowsAsync(async () =>
        {
            var leader = await _cluster.LeaderAsync(Peers[0]);
            foreach (var peer in Peers)
            {
                var metrics = await peer.Http.GetStringAsync(new Uri($"http://127.0.0.1:{peer.RestPort + 4}/metrics"));
                if (!metrics.Contains($"\nipfscluster_raft_leader {(peer == leader ? 1 : 0)}\n", StringComparison.Ordinal))
                    return $"the gauge of {peer.Id} does not fit the leader {leader.Id}";
            }

            return null;
        });

        var graph = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{Peers[1].RestPort}", "health", "graph"]);
        Assert.Contains(" (leader)", graph.Output, StringComparison.Ordinal);
    }

    private async Task AddAsync(PeerProcess peer, PeerProcess other)
    {
        using var form = new MultipartFormDataContent { { new StringContent("raft\n"), "file", "a.txt" } };
        using var answer = await peer.Http.PostAsync(new Uri("add?name=file&meta-color=red", UriKind.Relative), form);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.StatusCode == HttpStatusCode.OK, text);
        var cid = JsonNode.Parse(text.Split('\n', StringSplitOptions.RemoveEmptyEntries)[^1])!["cid"]!.GetValue<string>();
        await PinnedAsync(other, cid, 3);
        var pin = (await other.JsonAsync($"allocations/{cid}"))!;
        Assert.Equal("file", pin["name"]!.GetValue<string>());
        Assert.Equal("red", pin["metadata"]!["color"]!.GetValue<string>());
    }

    private async Task UseProxyAsync(PeerProcess peer, PeerProcess other)
    {
        var cid = InlineCids.Create(Family, 1);
        Assert.Contains(cid, await CommandAsync(peer, $"pin/add?arg={cid}"), StringComparison.Ordinal);
        await PinnedAsync(other, cid, 3);
        Assert.Contains(cid, await CommandAsync(other, $"pin/ls?arg={cid}"), StringComparison.Ordinal);
        Assert.Contains(cid, await CommandAsync(other, $"pin/rm?arg={cid}"), StringComparison.Ordinal);
        await GoneAsync(peer, cid);
    }

    /// <summary>Two requests for one content: it stays for the second when the first is removed.</summary>
    private async Task UsePinningServiceAsync(PeerProcess peer, PeerProcess other)
    {
        var cid = InlineCids.Create(Family, 2);
        var ids = new List<string>();
        foreach (var accepting in new[] { peer, other })
        {
            using var response = await accepting.Http.PostAsJsonAsync(new Uri(accepting.PinningService, "pins"), new { cid, name = "requested" });
            Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
            ids.Add(JsonNode.Parse(await response.Content.ReadAsStringAsync())!["requestid"]!.GetValue<string>());
        }

        await PinnedAsync(other, cid, 3);
        foreach (var id in ids)
        {
            await _cluster.ShowsAsync(async () => JsonNode.Parse(await peer.Http.GetStringAsync(new Uri(peer.PinningService, $"pins/{id}")))!["status"]!.GetValue<string>() is var status
                && status == "pinned" ? null : $"{id} is {status}");
            using var response = await other.Http.DeleteAsync(new Uri(other.PinningService, $"pins/{id}"));
            Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        }

        await GoneAsync(peer, cid);
    }

    private async Task ExpireAsync(PeerProcess peer, PeerProcess other)
    {
        var cid = InlineCids.Create(Family, 3);
        await peer.PinAsync(cid, "expire-in=3s");
        await GoneAsync(other, cid);
    }

    /// <summary>The pins of a peer that fails move to the one that is left.</summary>
    private async Task LosePeerAsync()
    {
        var (lost, leader) = (Peers[2], await _cluster.LeaderAsync(Peers[0]));
        var cid = InlineCids.Create(Family, 4);
        await leader.PinAsync(cid, $"replication-min=2&replication-max=2&user-allocations={Peers[0].Id},{lost.Id}");
        await lost.KillDaemonAsync();
        string[] living = [.. new[] { Peers[0].Id, Peers[1].Id }.Order(StringComparer.Ordinal)];
        foreach (var peer in Peers.Take(2))
        {
            await _cluster.ShowsAsync(async () => await peer.AllocationsAsync(cid) is var allocations && allocations.SequenceEqual(living)
                ? null
                : $"{cid} is allocated to {string.Join(' ', allocations)}");
        }
    }

    private Task PinnedAsync(PeerProcess asked, string cid, int count) => _cluster.ShowsAsync(async () =>
    {
        var statuses = await asked.StatusAsync(cid);
        return statuses.Count(static status => status.Value == "pinned") == count ? null : $"{cid} is {string.Join(' ', statuses.Values)}";
    });

    private Task GoneAsync(PeerProcess asked, string cid) => _cluster.ShowsAsync(async () =>
        (await asked.LinesAsync("allocations")).Any(pin => pin["cid"]!.GetValue<string>() == cid) ? $"{cid} is still in the pinset" : null);

    private static async Task<string> CommandAsync(PeerProcess peer, string command)
    {
        using var answer = await peer.Http.PostAsync(new Uri(peer.Proxy, $"api/v0/{command}"), null);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.StatusCode == HttpStatusCode.OK, $"{command}: {text}");
        return text;
    }
}
