using System.Collections.Concurrent;
using System.Text;
using Libp2p.Pubsub;
using Libp2p.Simulation;
using Xunit;

namespace Libp2p.Tests.Pubsub;

/// <summary>gossipsub on real hosts over loopback.</summary>
public sealed class GossipsubHostTests
{
    private const string Topic = "news";

    private static readonly GossipsubOptions Quick = new() { HeartbeatInterval = TimeSpan.FromMilliseconds(200), MessageIdOf = MessageId.ShortAuthor(16) };

    private sealed class Node : IAsyncDisposable
    {
        private readonly PubsubSubscription _subscription;
        private readonly Task _reading;

        private Node(Libp2pHost host, Gossipsub gossip, CapturingLogger log)
        {
            (Host, Gossip, Log) = (host, gossip, log);
            _subscription = gossip.Subscribe(Topic);
            _reading = ReadAsync();
        }

        public Libp2pHost Host { get; }

        public Gossipsub Gossip { get; }

        public CapturingLogger Log { get; }

        public ConcurrentQueue<string> Got { get; } = new();

        public static async Task<Node> StartAsync(GossipsubOptions? options = null)
        {
            var log = new CapturingLogger();
            var host = await TestHosts.StartAsync(logger: log);
            return new Node(host, new Gossipsub(host, options ?? Quick, log), log);
        }

        public async Task ConnectAsync(Node other)
        {
            await Host.DialAsync(other.Host.Address());
            await Eventually.HoldsAsync(() => Gossip.PeersOf(Topic).Contains(other.Host.Id) && other.Gossip.PeersOf(Topic).Contains(Host.Id),
                $"the peers do not see each other's topics\n{Log}");
        }

        private async Task ReadAsync()
        {
            await foreach (var message in _subscription.Messages.ReadAllAsync()) Got.Enqueue(Encoding.UTF8.GetString(message.Data.Span));
        }

        public async ValueTask DisposeAsync()
        {
            _subscription.Dispose();
            await _reading;
            await Gossip.DisposeAsync();
            await Host.DisposeAsync();
        }
    }

    private static async Task<Node[]> StartAsync(int count, Func<int, IEnumerable<int>> dials, GossipsubOptions? options = null)
    {
        var nodes = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => Node.StartAsync(options)));
        for (int i = 0; i < count; i++)
            foreach (int other in dials(i)) await nodes[i].ConnectAsync(nodes[other]);
        // All neighbours are in the mesh, so that every host gets the message through it and not through later gossip.
        foreach (var node in nodes)
            await Eventually.HoldsAsync(() => node.Gossip.MeshOf(Topic).Count == node.Host.ConnectedPeers.Count, $"the mesh does not form\n{node.Log}");
        return nodes;
    }

    [Fact]
    public async Task Patched_frames_are_short_and_their_messages_reach_a_host_without_that_protocol()
    {
        var patching = Quick with { PatchesFrames = true };
        Node[] nodes = [await Node.StartAsync(patching), await Node.StartAsync(patching), await Node.StartAsync()];
        await nodes[0].ConnectAsync(nodes[1]);
        await nodes[1].ConnectAsync(nodes[2]);
        await Eventually.HoldsAsync(() => nodes.All(node => node.Gossip.MeshOf(Topic).Count == node.Host.ConnectedPeers.Count));
        string[] messages = [.. Enumerable.Range(0, 10).Select(number => $"{number}".PadRight(900))];

        foreach (var message in messages)
            nodes[0].Gossip.Publish(Topic, Encoding.UTF8.GetBytes(message));

        await EachGotOnceAsync(nodes, messages);
        Assert.InRange(nodes[0].Host.Traffic.Single(each => each.Protocol == PubsubProtocols.Patched).Sent, 900, 2500);
        await StopAsync(nodes);
    }

    private static async Task StopAsync(IEnumerable<Node> nodes)
    {
        foreach (var node in nodes) await node.DisposeAsync();
    }

    private static async Task EachGotOnceAsync(IEnumerable<Node> nodes, string[] messages)
    {
        foreach (var node in nodes)
            await Eventually.HoldsAsync(() => node.Got.Count >= messages.Length, $"{node.Got.Count} of {messages.Length} messages came\n{node.Log}");
        // A duplicate would arrive with the next heartbeats.
        await Task.Delay(2 * Quick.HeartbeatInterval);
        foreach (var node in nodes) Assert.Equal(messages.Order(), node.Got.Order());
    }

    [Fact]
    public async Task News_of_an_old_connection_do_not_take_a_peer_away_that_is_back()
    {
        var nodes = await StartAsync(2, i => Enumerable.Range(0, i));
        var (a, b) = (nodes[0], nodes[1]);
        var old = a.Host.ConnectionsTo(b.Host.Id)[0];
        await old.CloseAsync();
        await Eventually.HoldsAsync(() => a.Gossip.Peers.Count == 0 && b.Gossip.Peers.Count == 0, "the peers do not see that they are apart");
        await a.ConnectAsync(b);
        // The end of a connection is reported on another thread, possibly late.
        a.Gossip.OnDisconnected(old, last: true);
        Assert.Contains(b.Host.Id, a.Gossip.PeersOf(Topic));
        await Eventually.HoldsAsync(() => a.Gossip.MeshOf(Topic).Contains(b.Host.Id), "the peer is not in the mesh");
        a.Gossip.Publish(Topic, "back"u8.ToArray());
        await EachGotOnceAsync(nodes, ["back"]);
        await StopAsync(nodes);
    }

    [Fact]
    public async Task Five_hosts_get_every_message_of_each_other_once()
    {
        var nodes = await StartAsync(5, i => Enumerable.Range(0, i));
        var messages = new List<string>();
        for (int i = 0; i < 100; i++)
        {
            messages.Add($"message {i}");
            nodes[i % 5].Gossip.Publish(Topic, Encoding.UTF8.GetBytes(messages[^1]));
        }
        await EachGotOnceAsync(nodes, [.. messages]);
        await StopAsync(nodes);
    }

    /// <summary>A host without gossipsub that records the frames it gets, after a signal.</summary>
    private static async Task<(Libp2pHost Host, ConcurrentQueue<PubsubRpc> Frames)> StartRecorderAsync(Task begin)
    {
        var frames = new ConcurrentQueue<PubsubRpc>();
        var host = await TestHosts.StartAsync();
        host.Handle("/meshsub/1.1.0", async (stream, token) =>
        {
            await begin.WaitAsync(token);
            while (await stream.Input.ReadFrameBytesAsync(1 << 20, token) is { } frame)
                if (PubsubRpc.TryParse(frame, out var rpc)) frames.Enqueue(rpc);
        });
        return (host, frames);
    }

    private static async Task<PeerStream> SubscribeAsync(Libp2pHost host, PeerId to, params string[] further)
    {
        var stream = await host.NewStreamAsync(to, "/meshsub/1.1.0", TestHosts.Deadline());
        var hello = new PubsubRpc();
        hello.Subscriptions.AddRange([new SubscriptionChange(Topic, true), .. further.Select(topic => new SubscriptionChange(topic, true))]);
        stream.Output.WriteFrame(hello.Encode());
        await stream.Output.FlushAsync();
        return stream;
    }

    [Fact]
    public async Task A_new_stream_of_a_peer_gets_subscriptions_and_grafts_again()
    {
        await using var node = await Node.StartAsync();
        var (host, frames) = await StartRecorderAsync(Task.CompletedTask);
        await using var closing = host;
        await host.DialAsync(node.Host.Address());
        await using var first = await SubscribeAsync(host, node.Host.Id);
        await Eventually.HoldsAsync(() => frames.Any(frame => frame.Graft.Contains(Topic)), $"no graft came\n{node.Log}");
        frames.Clear();
        await using var second = await SubscribeAsync(host, node.Host.Id);
        await Eventually.HoldsAsync(
            () => frames.Any(frame => frame.Graft.Contains(Topic) && frame.Subscriptions.Contains(new SubscriptionChange(Topic, true))), "nothing was repeated");
    }

    [Fact]
    public async Task A_full_queue_drops_messages_but_no_subscription_graft_or_prune()
    {
        var begin = new TaskCompletionSource();
        await using var node = await Node.StartAsync(Quick with { OutboundQueue = 2 });
        var (host, frames) = await StartRecorderAsync(begin.Task);
        await using var closing = host;
        await host.DialAsync(node.Host.Address());
        var left = node.Gossip.Subscribe("left");
        await using var stream = await SubscribeAsync(host, node.Host.Id, "late", "left");
        await Eventually.HoldsAsync(() => node.Gossip.MeshOf(Topic).Count + node.Gossip.MeshOf("left").Count == 2, "the peer is not in the mesh");
        // More than the window of the stream takes.
        for (int i = 0; i < 40; i++) node.Gossip.Publish(Topic, new byte[100_000]);
        using var late = node.Gossip.Subscribe("late");
        left.Dispose();
        for (int i = 0; i < 10; i++) node.Gossip.Publish(Topic, new byte[100_000]);
        begin.SetResult();
        await Eventually.HoldsAsync(() => frames.Any(frame => frame.Subscriptions.Contains(new SubscriptionChange("late", true))), "the subscription was dropped");
        await Eventually.HoldsAsync(() => frames.Any(frame => frame.Graft.Contains("late")), "the GRAFT was dropped");
        await Eventually.HoldsAsync(() => frames.Any(frame => frame.Prune.Any(prune => prune.Topic == "left")), "the PRUNE was dropped");
        Assert.InRange(frames.Sum(frame => frame.Publish.Count), 0, 49);
    }

    [Fact]
    public async Task Connections_of_the_mesh_are_not_trimmed()
    {
        var time = new VirtualTime();
        var network = new InMemoryNetwork(time);
        HostOptions Options() => new() { Key = PrivateKey.GenerateEd25519(), Listen = [Multiaddr.Parse("/memory/0")], Transports = [network.AddHost()], Time = time, Yamux = new YamuxOptions { KeepAlive = false } };
        await using var hub = new Libp2pHost(Options() with { Connections = new ConnectionTrimOptions { LowWater = 1, HighWater = 3, Grace = TimeSpan.FromSeconds(5) } });
        await hub.StartAsync();
        await using var gossip = new Gossipsub(hub, Quick);
        using var subscription = gossip.Subscribe(Topic);
        await using var member = new Libp2pHost(Options());
        await member.StartAsync();
        member.Handle("/meshsub/1.1.0", static async (stream, token) => await stream.Input.CopyToAsync(Stream.Null, token));
        await member.DialAsync(hub.Address());
        await using var stream = await SubscribeAsync(member, hub.Id);
        await Eventually.HoldsAsync(() => gossip.MeshOf(Topic).Count == 1, "the peer is not in the mesh");
        var others = new List<Libp2pHost>();
        for (int i = 0; i < 4; i++)
        {
            others.Add(new Libp2pHost(Options()));
            await others[i].DialAsync(hub.Address());
        }
        await Eventually.HoldsAsync(() => hub.Connections.Count == 5, "not all connected");
        time.Advance(TimeSpan.FromSeconds(11));
        await Eventually.HoldsAsync(() => hub.Connections.Count == 1, $"{hub.Connections.Count} are left");
        Assert.True(hub.IsConnected(member.Id));
        foreach (var other in others) await other.DisposeAsync();
    }

    [Fact]
    public async Task Messages_travel_along_a_chain_and_around_a_lost_host()
    {
        // 0-1-2-3-4, and 0-4 as the way around.
        var nodes = await StartAsync(5, i => i == 0 ? [] : i == 4 ? [3, 0] : [i - 1]);
        nodes[0].Gossip.Publish(Topic, "before"u8.ToArray());
        await EachGotOnceAsync(nodes, ["before"]);
        await nodes[2].DisposeAsync();
        Node[] rest = [nodes[0], nodes[1], nodes[3], nodes[4]];
        nodes[1].Gossip.Publish(Topic, "after"u8.ToArray());
        await EachGotOnceAsync(rest, ["before", "after"]);
        await StopAsync(rest);
    }

    [Fact]
    public async Task A_large_message_arrives_whole()
    {
        var nodes = await StartAsync(3, i => i == 0 ? [] : [i - 1]);
        string large = new('x', 900_000);
        nodes[0].Gossip.Publish(Topic, Encoding.UTF8.GetBytes(large));
        await EachGotOnceAsync(nodes, [large]);
        Assert.Throws<ArgumentException>(() => nodes[0].Gossip.Publish(Topic, new byte[1 << 20]));
        await StopAsync(nodes);
    }

    [Fact]
    public async Task A_validator_keeps_messages_from_being_delivered_and_relayed()
    {
        var nodes = await StartAsync(3, i => i == 0 ? [] : [i - 1]);
        nodes[1].Gossip.SetValidator(Topic, (message, author) => author == nodes[0].Host.Id && message.Data.Span[0] == 'b' ? Validation.Reject : Validation.Accept);
        nodes[0].Gossip.Publish(Topic, "bad"u8.ToArray());
        nodes[0].Gossip.Publish(Topic, "good"u8.ToArray());
        await EachGotOnceAsync([nodes[1], nodes[2]], ["good"]);
        await StopAsync(nodes);
    }

    [Fact]
    public async Task Messages_of_a_restarted_peer_are_accepted()
    {
        await using var stays = await Node.StartAsync();
        var first = await Node.StartAsync();
        await stays.ConnectAsync(first);
        await first.DisposeAsync();
        await Eventually.HoldsAsync(() => stays.Gossip.Peers.Count == 0, "the lost peer is still there");
        await using var second = await Node.StartAsync();
        await second.ConnectAsync(stays);
        second.Gossip.Publish(Topic, "here again"u8.ToArray());
        await EachGotOnceAsync([stays], ["here again"]);
    }

    [Fact]
    public async Task A_peer_can_leave_a_topic_and_join_it_again()
    {
        // Keep messages for the whole test, however long it takes.
        var lasting = Quick with { HistoryGossip = 1000, HistoryLength = 1000 };
        await using var a = await Node.StartAsync(lasting);
        var host = await TestHosts.StartAsync();
        await using var closing = host;
        await using var b = new Gossipsub(host, lasting);
        var subscription = b.Subscribe(Topic);
        await host.DialAsync(a.Host.Address());
        await Eventually.HoldsAsync(() => a.Gossip.PeersOf(Topic).Count == 1, "no subscription came");
        subscription.Dispose();
        await Eventually.HoldsAsync(() => a.Gossip.PeersOf(Topic).Count == 0, "no unsubscription came");
        Assert.Equal(0, a.Gossip.Publish(Topic, "to nobody"u8.ToArray()));
        using var again = b.Subscribe(Topic);
        await Eventually.HoldsAsync(() => a.Gossip.PeersOf(Topic).Count == 1, "no subscription came");
        // The mesh stays closed for the back-off, gossip does not.
        a.Gossip.Publish(Topic, "to you"u8.ToArray());
        // The earlier message may arrive first, because it is still gossiped.
        string got;
        do got = Encoding.UTF8.GetString((await again.Messages.ReadAsync(TestHosts.Deadline())).Data.Span);
        while (got == "to nobody");
        Assert.Equal("to you", got);
    }
}
