using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Users;

namespace Cluster.EndToEnd.Tests.Upgrades;

public sealed partial class RollingUpgradeTests
{
    private readonly List<string> _claimed = [];
    private readonly List<string> _released = [];
    private int _nextContent;

    [KuboTheory]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task A_rolling_upgrade_under_writes_of_users_loses_no_claim(string mode)
    {
        await using var cluster = await StartAsync(mode);
        var root = await _peers[0].AddUserAsync("", "--role admin root");
        var (alice, bob) = (await _peers[0].AddUserAsync(root, "alice"), await _peers[0].AddUserAsync(root, "bob"));
        var kept = CreateContent();
        await WriteAsync(_peers[0], root, HttpMethod.Post, kept);
        await WriteAsync(_peers[0], alice, HttpMethod.Post, kept);
        await ClaimThroughEveryPeerAsync(alice, bob);

        foreach (var peer in _peers)
        {
            Assert.Equal(0, await peer.StopDaemonAsync());
            await ClaimThroughEveryPeerAsync(alice, bob);
            peer.Program = PublishedPrograms.Service;
            await Task.WhenAll(peer.StartDaemonAsync(), ClaimThroughEveryPeerAsync(alice, bob, except: peer));
            await ClaimThroughEveryPeerAsync(alice, bob);
            await WaitForPinsAsync(alice, pins => _claimed.TrueForAll(pins.ContainsKey));
            await WaitForPinsAsync(root, pins => _claimed.TrueForAll(pins.ContainsKey) && !_released.Exists(pins.ContainsKey));
        }

        // All members now compute the pins, so the factors follow the claims in both directions.
        await WriteAsync(_peers[1], root, HttpMethod.Post, $"{kept}?replication-min=1&replication-max=1");
        await WaitForPinsAsync(root, pins => pins.GetValueOrDefault(kept) == Copies);
        foreach (var cid in _claimed.Append(kept))
            await WriteAsync(_peers[2], alice, HttpMethod.Delete, cid);
        await WaitForPinsAsync(root, pins => pins.Count == 1 && pins.GetValueOrDefault(kept) == 1);
    }

    private string CreateContent() => InlineCids.Create(40, _nextContent++);

    /// <summary>Through each peer, both users pin a content, and Bob gives up that one and one that only he has wanted.</summary>
    private async Task ClaimThroughEveryPeerAsync(string alice, string bob, PeerProcess? except = null)
    {
        foreach (var peer in _peers.Where(peer => peer.Runs && peer != except).ToArray())
        {
            var (shared, own) = (CreateContent(), CreateContent());
            await WriteAsync(peer, bob, HttpMethod.Post, shared);
            await WriteAsync(peer, bob, HttpMethod.Post, own);
            await WriteAsync(peer, alice, HttpMethod.Post, shared);
            await WriteAsync(peer, bob, HttpMethod.Delete, shared);
            await WriteAsync(peer, bob, HttpMethod.Delete, own);
            _claimed.Add(shared);
            _released.Add(own);
        }
    }

    /// <summary>Repeats a write until it is acknowledged. A peer rejects writes while it lacks the key, metrics or a leader.</summary>
    private static Task WriteAsync(PeerProcess peer, string key, HttpMethod method, string pin) => Eventually.HoldsAsync(Limit, async () =>
    {
        using var response = await SendAsync(peer, key, method, $"pins/{pin}");
        return response.IsSuccessStatusCode ? null : $"{method} {pin} at {peer.Id}: {await response.Content.ReadAsStringAsync()}";
    });

    /// <summary>Waits until every peer shows a caller pins that meet a condition. It gets the minimum factor of each CID.</summary>
    private Task WaitForPinsAsync(string key, Func<Dictionary<string, int>, bool> condition) => Task.WhenAll(_peers.Select(peer =>
        Eventually.HoldsAsync(Limit, async () =>
        {
            using var response = await SendAsync(peer, key, HttpMethod.Get, "allocations");
            var text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
            var pins = text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!);
            var factors = pins.ToDictionary(pin => (string)pin["cid"]!, pin => (int)pin["replication_factor_min"]!);
            return condition(factors) ? null : $"{peer.Id} shows {string.Join(' ', factors)}";
        })));

    private static async Task<HttpResponseMessage> SendAsync(PeerProcess peer, string key, HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, new Uri(peer.Rest, path)) { Headers = { Authorization = new("Bearer", key) } };
        return await peer.Http.SendAsync(request);
    }
}
