using Libp2p.Kademlia;
using Libp2p.Pubsub;
using Libp2p.Simulation;

namespace Libp2p.Tests;

/// <summary>
/// Many whole hosts in virtual time that know one address at first, as a cluster that bootstraps from one peer over the internet. They find each other by the
/// DHT for public networks and by the exchange of peers, in which a third of them, the followers, names no others.
/// </summary>
[Collection("Simulation")]
public sealed class LargeClusterTests
{
    private const string Topic = "news";
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500);

    // Each message takes a step. Long ones would add up to the timeouts of a lookup.
    private static readonly TimeSpan DialStep = TimeSpan.FromMilliseconds(10);

    private sealed class Node(Libp2pHost host, Gossipsub gossip, KademliaDht dht) : IAsyncDisposable
    {
        public Libp2pHost Host => host;

        public PubsubSubscription News { get; } = gossip.Subscribe(Topic);

        public void Publish(byte text) => gossip.Publish(Topic, new[] { text });

        public async ValueTask DisposeAsync()
        {
            News.Dispose();
            await gossip.DisposeAsync();
            await dht.DisposeAsync();
            await host.DisposeAsync();
        }
    }

    [Fact]
    public Task Sixteen_hosts_meet_stay_within_their_limits_and_find_one_that_moved() => RunAsync(16, new GossipsubOptions { Degree = 4, DegreeLow = 3, DegreeHigh = 6 }, low: 7, high: 10);

    [Fact, Trait("Category", "Long")]
    public Task A_hundred_and_fifty_hosts_meet_stay_within_their_limits_and_find_one_that_moved() => RunAsync(150, new GossipsubOptions(), low: 30, high: 60);

    private static async Task RunAsync(int count, GossipsubOptions gossip, int low, int high)
    {
        var time = new VirtualTime();
        var network = new InMemoryNetwork(time, seed: 5) { Conditions = new LinkConditions { Delay = TimeSpan.FromMilliseconds(10) } };

        async Task<Node> StartAsync(int number)
        {
            var host = new Libp2pHost(new HostOptions
            {
                Key = PrivateKey.FromEd25519Seed([(byte)number, 1, .. new byte[30]]), Listen = [PublicInMemoryTransport.Any], Transports = [new PublicInMemoryTransport(network.AddHost())], Time = time, Random = new Random(number),
                Connections = new ConnectionTrimOptions { LowWater = low, HighWater = high, Grace = TimeSpan.FromSeconds(20) }, Limits = ResourceLimits.Unlimited,
            });
            var dht = new KademliaDht(host, KademliaOptions.Wan);
            host.FindPeer = dht.FindPeerAsync;
            await host.StartAsync();
            return new Node(host, new Gossipsub(host, gossip with { PeerExchange = number % 3 != 1, MessageIdOf = MessageId.ShortAuthor(16), HeartbeatInterval = TimeSpan.FromSeconds(2) }), dht);
        }

        var nodes = new Node[count];
        for (int i = 0; i < count; i++) nodes[i] = await StartAsync(i);
        await time.PassUntilAsync(Task.WhenAll(nodes.Skip(1).Select(n => n.Host.DialAsync(nodes[0].Host.Address()))), Step);

        // Each closes what is too much, also the first one, which all have dialled.
        for (int i = 0; i < 600 && (i < 60 || nodes.Any(n => n.Host.Connections.Count > high)); i++) await time.AdvanceAsync(Step, Step);
        Assert.All(nodes, n => Assert.InRange(n.Host.Connections.Count, 1, high));

        // The others are reached all the same.
        foreach (var node in nodes) while (node.News.Messages.TryRead(out _)) { }
        nodes[1].Publish(7);
        nodes[^1].Publish(8);
        for (int i = 0; i < 600 && nodes.Any(n => n.News.Messages.Count < 2); i++) await time.AdvanceAsync(Step, Step);
        Assert.All(nodes, n => Assert.Equal(2, n.News.Messages.Count));

        // One is started again elsewhere, and tells one other.
        var seeker = nodes[3].Host;
        var old = nodes[2].Host.ListenAddresses[0];
        var moved = nodes[2].Host.Id;
        await nodes[2].DisposeAsync();
        nodes[2] = await StartAsync(2);
        Assert.NotEqual(old, nodes[2].Host.ListenAddresses[0]);
        seeker.Peerstore.ClearAddresses(moved);
        seeker.Peerstore.AddAddresses(moved, [old], AddressTtl.Permanent);
        await time.PassUntilAsync(nodes[2].Host.DialAsync(nodes[4].Host.Address()), DialStep);
        for (int i = 0; i < 20; i++) await time.AdvanceAsync(Step, Step);
        var dial = seeker.DialAsync(moved);
        await time.PassUntilAsync(dial, DialStep);
        Assert.True((await dial).IsOpen);
        foreach (var node in nodes) await node.DisposeAsync();
    }
}
