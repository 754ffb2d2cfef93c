using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Peering;
using Crdt;
using Libp2p.Bitswap;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>Tests of exchanging heads and DAG nodes between peers.</summary>
public sealed class HeadsTests
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromSeconds(120)).Token;

    [Fact]
    public async Task Announced_heads_reach_peers_two_hops_away_under_their_authors_name()
    {
        await using var a = await PeeringTestPeer.StartAsync(Hidden());
        await using var b = await PeeringTestPeer.StartAsync(Hidden());
        await using var c = await PeeringTestPeer.StartAsync(Hidden());
        await a.DialAsync(b, _limit);
        await b.DialAsync(c, _limit);
        await MeshAsync(a, b);
        await MeshAsync(b, c);

        a.Protocols.Announce(Message(7));

        Assert.Equal((a.Id, Hex(7)), await b.Replica.Announced.ReadAsync(_limit));
        Assert.Equal((a.Id, Hex(7)), await c.Replica.Announced.ReadAsync(_limit));
    }

    [Fact]
    public async Task Heads_of_an_author_that_is_not_trusted_are_neither_delivered_nor_passed_on()
    {
        await using var stranger = await PeeringTestPeer.StartAsync(Hidden());
        await using var between = await PeeringTestPeer.StartAsync(Hidden(), p => p.Replica.TrustAll = false);
        await using var behind = await PeeringTestPeer.StartAsync(Hidden());
        await stranger.DialAsync(between, _limit);
        await between.DialAsync(behind, _limit);
        await MeshAsync(stranger, between);
        await MeshAsync(between, behind);

        stranger.Protocols.Announce(Message(1));
        // A later announcement of a trusted peer shows that the first one was dropped.
        between.Replica.Trust(behind.Id);
        await ReceivedAsync(between, stranger);
        behind.Protocols.Announce(Message(2));

        Assert.Equal((behind.Id, Hex(2)), await between.Replica.Announced.ReadAsync(_limit));
        between.Protocols.Announce(Message(3));
        var told = new List<string>();
        while (told.Count < 2)
        {
            var (author, message) = await behind.Replica.Announced.ReadAsync(_limit);
            Assert.NotEqual(stranger.Id, author);
            told.Add(message);
        }

        Assert.Contains(Hex(3), told);
    }

    [Fact]
    public async Task A_connecting_peer_gets_the_heads_immediately()
    {
        await using var old = await PeeringTestPeer.StartAsync(prepare: p => p.Replica.Heads = [Block(5).Id]);
        await using var fresh = await PeeringTestPeer.StartAsync();
        await fresh.DialAsync(old, _limit);
        Assert.Equal((old.Id, Hex(5)), await fresh.Replica.Announced.ReadAsync(_limit));
    }

    [Fact]
    public async Task Heads_are_asked_of_trusted_peers_only()
    {
        await using var old = await PeeringTestPeer.StartAsync(prepare: p => (p.Replica.TrustAll, p.Replica.Heads) = (false, [Block(5).Id]));
        await using var wary = await PeeringTestPeer.StartAsync(prepare: p => p.Replica.TrustAll = false);
        await wary.DialAsync(old, _limit);
        await MeshAsync(wary, old);
        await wary.Network.Host.ConnectionsTo(old.Id)[0].Identified.WaitAsync(_limit);
        Assert.DoesNotContain(old.Network.Host.Traffic, t => t.Protocol.StartsWith("/cluster-micro/heads", StringComparison.Ordinal));

        // Trust granted during a connection applies from the next connection on.
        wary.Replica.Trust(old.Id);
        await wary.Network.Host.DisconnectAsync(old.Id);
        await wary.ConnectedToAsync(old.Id, _limit);
        Assert.Equal(old.Id, (await wary.Replica.Announced.ReadAsync(_limit)).Author);
    }

    [Fact]
    public async Task A_node_is_fetched_from_any_peer_that_has_it()
    {
        await using var a = await PeeringTestPeer.StartAsync();
        await using var b = await PeeringTestPeer.StartAsync();
        await using var c = await PeeringTestPeer.StartAsync();
        await a.DialAsync(b, _limit);
        await a.DialAsync(c, _limit);
        var (id, data) = Block(9);
        var cid = id.ToCid();
        c.Replica.Memory.Add(new Block(cid, data));

        Assert.Equal(data, (await a.Protocols.FetchAsync(cid, c.Id, _limit)).ToArray());
        // The announcing peer may no longer have the block.
        Assert.Equal(data, (await a.Protocols.FetchAsync(cid, b.Id, _limit)).ToArray());
        Assert.Equal(data, (await a.Protocols.FetchAsync(cid, null, _limit)).ToArray());
    }

    [Fact]
    public async Task A_node_reaches_a_peer_behind_another_while_that_one_still_merges_it()
    {
        await using var author = await PeeringTestPeer.StartAsync(Hidden());
        await using var between = await PeeringTestPeer.StartAsync(Hidden(), p => p.Replica.KeepsNothingFetched = true);
        await using var behind = await PeeringTestPeer.StartAsync(Hidden());
        await author.DialAsync(between, _limit);
        await between.DialAsync(behind, _limit);
        await MeshAsync(author, between);
        await MeshAsync(between, behind);
        var (id, data) = Block(9);
        var cid = id.ToCid();

        // The request is stored and answered as soon as the block is available.
        var waiting = behind.Protocols.FetchAsync(cid, author.Id, _limit);
        await Eventually.HoldsAsync(
            () => between.Network.Host.Traffic.Any(t => t.Protocol.StartsWith("/ipfs/bitswap", StringComparison.Ordinal) && t.Received > 0));
        author.Replica.Memory.Add(new Block(cid, data));
        Assert.Equal(data, (await between.Protocols.FetchAsync(cid, author.Id, _limit)).ToArray());

        Assert.Equal(data, (await waiting.WaitAsync(_limit)).ToArray());
        Assert.False(between.Replica.Memory.Contains(cid));
    }

    [Fact]
    public async Task Nodes_that_wait_to_be_merged_are_served_within_bounds()
    {
        var store = new InMemoryBlockStore();
        var recent = new RecentBlockCache(new ReadOnlyBlockStore(store));
        var blocks = Enumerable.Range(0, 5).Select(i => new byte[RecentBlockCache.MaxBytes / 4]).Select((b, i) =>
        {
            b[0] = (byte)i;
            return new Block(BlockId.FromBlock(b).ToCid(), b);
        }).ToList();
        foreach (var block in blocks)
        {
            await recent.PutAsync(block, _limit);
            await recent.PutAsync(block, _limit);
        }

        Assert.Null(await recent.GetAsync(blocks[0].Cid, _limit));
        foreach (var block in blocks.Skip(1))
            Assert.Equal(block.Data.Length, await recent.GetSizeAsync(block.Cid, _limit));
        store.Add(blocks[0]);
        Assert.NotNull(await recent.GetAsync(blocks[0].Cid, _limit));
    }

    private sealed class ReadOnlyBlockStore(IBlockStore store) : IBlockStore
    {
        public ValueTask<ReadOnlyMemory<byte>?> GetAsync(Ipld.Cid cid, CancellationToken cancellationToken) => store.GetAsync(cid, cancellationToken);

        public ValueTask<int?> GetSizeAsync(Ipld.Cid cid, CancellationToken cancellationToken) => store.GetSizeAsync(cid, cancellationToken);

        public ValueTask PutAsync(Block block, CancellationToken cancellationToken) => default;
    }

    /// <summary>Options of a peer that announces an unreachable address, so that only the test connects it.</summary>
    private static PeeringOptions Hidden() => PeeringTestPeer.SettingsFor(PeeringTestPeer.Section() with { AnnounceAddresses = [Libp2p.Multiaddr.Parse("/ip4/127.0.0.1/tcp/1")] });

    private static string Hex(byte number) => Convert.ToHexString(Message(number));

    private static byte[] Message(byte number) => HeadsBroadcast.Encode([Block(number).Id]);

    private static (BlockId Id, byte[] Data) Block(byte number)
    {
        byte[] data = [0x0a, 1, number];
        return (BlockId.FromBlock(data), data);
    }

    private static Task MeshAsync(PeeringTestPeer a, PeeringTestPeer b) => Eventually.HoldsAsync(() =>
        a.Network.Gossip.MeshOf(a.Protocols.HeadsTopic).Contains(b.Id) && b.Network.Gossip.MeshOf(b.Protocols.HeadsTopic).Contains(a.Id));

    /// <summary>Waits until everything sent so far was received: a metric sent after it has arrived.</summary>
    private async Task ReceivedAsync(PeeringTestPeer to, PeeringTestPeer from)
    {
        using var reader = to.Peering.Metrics.Read();
        from.Peering.Metrics.Publish([MetricTests.Metric(from, "marker")]);
        while (!(await reader.Batches.ReadAsync(_limit)).Any(m => m.Name == "marker"))
        {
        }
    }
}
