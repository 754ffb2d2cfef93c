using Cluster.Ctl.Commands;
using Cluster.Model;
using Cluster.RestClient;
using Ipld;
using Libp2p;

namespace Cluster.Ctl.Tests;

/// <summary>The limit of <c>--wait</c> for a peer that does not answer. Each request for the status takes a minute.</summary>
public sealed class SilentPeerWaitTests
{
    private const string Root = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";

    [Fact]
    public async Task The_wait_fails_after_five_minutes_of_silence()
    {
        await using var peer = new StubPeer([.. Silence(10)]);

        var error = await Assert.ThrowsAsync<CommandException>(() => WaitAsync(peer, timeout: null));

        Assert.StartsWith("two has not told its status for five minutes", error.Message, StringComparison.Ordinal);
        Assert.Equal(6, peer.Requests.Count);
    }

    [Fact]
    public async Task An_answer_starts_the_five_minutes_again()
    {
        await using var peer = new StubPeer([.. Silence(5), Status("pinned", "pinning"), .. Silence(5), Status("pinned", "pinned")]);

        await WaitAsync(peer, timeout: null);

        Assert.Equal(12, peer.Requests.Count);
    }

    [Fact]
    public async Task The_time_does_not_count_while_another_peer_is_pinning()
    {
        await using var peer = new StubPeer([.. Enumerable.Repeat(Status("pinning", "cluster_error"), 8), Status("pinned", "pinned")]);

        await WaitAsync(peer, timeout: null);

        Assert.Equal(9, peer.Requests.Count);
    }

    [Fact]
    public async Task A_timeout_replaces_the_limit()
    {
        await using var peer = new StubPeer([.. Silence(8), Status("pinned", "pinned")]);

        await WaitAsync(peer, TimeSpan.FromHours(1));

        Assert.Equal(9, peer.Requests.Count);
    }

    [Fact]
    public async Task A_silent_peer_does_not_end_the_wait_for_shards()
    {
        string[] unfinished = [Status("sharded", "cluster_error"), StubPeer.Json("""{"good":0,"needed":1}""")];
        await using var peer = new StubPeer(
            [.. Enumerable.Repeat(unfinished, 8).SelectMany(pair => pair), unfinished[0], StubPeer.Json("""{"good":1,"needed":1}""")]);

        await WaitAsync(peer, timeout: null);

        Assert.Equal(18, peer.Requests.Count);
    }

    private static IEnumerable<string> Silence(int minutes) => Enumerable.Repeat(Status("pinned", "cluster_error"), minutes);

    private static string Status(string one, string two) => StubPeer.Json($$"""
        {"cid":"{{Root}}","peer_map":{
          "12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB":{"peername":"one","status":"{{one}}","error":""},
          "12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5":{"peername":"two","status":"{{two}}","error":""}
        } }
        """);

    private static async Task WaitAsync(StubPeer peer, TimeSpan? timeout)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var options = new EndpointOptions { Environment = new Dictionary<string, string>() };
        var endpoints = await EndpointResolver.ResolveAsync(Multiaddr.Parse(peer.Host), options, limit.Token);
        var client = new ClusterClient(endpoints, new ClusterClientOptions());
        await using var context = new CtlContext(client, json: false, options, transport: null, new RequestClock(peer));
        await PinStatusWaiter.ForAsync(context, Cid.Parse(Root), TrackerStatus.Pinned, limit: 0, timeout, limit.Token);
    }

    private sealed class RequestClock(StubPeer peer) : TimeProvider
    {
        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => 60L * peer.Requests.Count;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            System.CreateTimer(callback, state, TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(1));
    }
}
