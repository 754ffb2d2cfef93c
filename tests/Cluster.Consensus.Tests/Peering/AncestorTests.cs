using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Tests.CrdtReplication;
using Crdt;
using Libp2p;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>Nodes with all their ancestors in one stream, between peers of this program.</summary>
public sealed class AncestorTests
{
    /// <summary>Number of nodes fetched one by one before a stream is requested, with a margin.</summary>
    private const int FewFetches = 4 * BlockFetcher.MinChainLength;

    /// <summary>Number of valid blocks sent before the tested behaviour.</summary>
    private const int Rightly = 100;

    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromSeconds(120)).Token;

    [Fact]
    public async Task A_peer_that_joins_reads_a_long_chain_in_one_stream()
    {
        await using var old = await CrdtTestPeer.OnLoopback(pins: 5_000).StartAsync();

        // A fake clock, so that no timeout expires while the other peer is slow.
        await using var fresh = await CrdtTestPeer.OnLoopback(clock: new FakeTimeProvider()).StartAsync();
        await fresh.DialAsync(old);
        await fresh.CatchUpAsync(old);
        Assert.Equal(1, fresh.Asked.Streams);
        Assert.InRange(fresh.Asked.Fetches, 1, FewFetches);
        Assert.Equal(5_000, fresh.Asked.Fetches + fresh.Asked.Told);
    }

    [Fact]
    public async Task A_returning_peer_reads_little_more_than_the_missing_nodes()
    {
        await using var old = await CrdtTestPeer.OnLoopback(pins: 3_500).StartAsync();
        await using var returning = await CrdtTestPeer.OnLoopback(pins: 3_000, clock: new FakeTimeProvider()).StartAsync();
        await returning.DialAsync(old);
        await returning.CatchUpAsync(old);
        Assert.InRange(returning.Asked.Fetches, 1, FewFetches);
        await Eventually.HoldsAsync(() => old.Protocols.Ancestors.ActiveStreams == 0); // the stream was reset
        Assert.InRange(returning.Asked.Told, 500 - FewFetches, 500 + BlockFetcher.MaxConsecutiveKnownBlocks);
    }

    [Fact]
    public async Task Peers_that_keep_up_request_no_ancestors()
    {
        await using var writer = await CrdtTestPeer.OnLoopback(pins: 10).StartAsync();
        await using var reader = await CrdtTestPeer.OnLoopback(pins: 10).StartAsync();
        await reader.DialAsync(writer);
        await Eventually.HoldsAsync(() => writer.Network.Gossip.MeshOf(writer.Protocols.HeadsTopic).Contains(reader.Id));
        for (var i = 10; i < 40; i++)
        {
            await writer.PinAsync(i);
            await reader.CatchUpAsync(writer);
        }

        Assert.Equal(0, reader.Asked.Streams);
        Assert.Equal(0, writer.Asked.Streams);
    }

    [Fact]
    public async Task A_peer_without_the_protocol_is_asked_for_one_block_after_the_other()
    {
        await using var old = CrdtTestPeer.OnLoopback(pins: 300);
        old.Network.Host.RemoveHandler(AncestorProtocol.Protocol);
        await old.StartAsync();
        await using var fresh = await CrdtTestPeer.OnLoopback().StartAsync();
        await fresh.DialAsync(old);
        await fresh.CatchUpAsync(old);
        Assert.Equal(0, fresh.Asked.Streams);
        Assert.Equal(300, fresh.Asked.Fetches);
    }

    [Theory]
    [InlineData("other bytes")]
    [InlineData("another node")]
    [InlineData("the last one for ever")]
    [InlineData("too long a block")]
    [InlineData("an early end")]
    [InlineData("a reset")]
    public async Task Ancestors_that_were_not_requested_are_ignored(string lie)
    {
        await using var old = CrdtTestPeer.OnLoopback(pins: 400);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        old.Network.Host.Handle(AncestorProtocol.Protocol, async (stream, token) =>
        {
            try
            {
                var last = await TellAsync(old, stream, Rightly, token);
                switch (lie)
                {
                    case "other bytes":
                        last[^1] ^= 1;
                        stream.Output.WriteFrame(last);
                        break;
                    case "another node":
                        stream.Output.WriteFrame(new DagNode { Links = [], Delta = new Delta { Priority = 1 } }.Encode());
                        break;
                    case "the last one for ever":
                        while (true)
                        {
                            stream.Output.WriteFrame(last);
                            await stream.Output.FlushAsync(token);
                        }

                    case "too long a block":
                        stream.Output.WriteFrame(new byte[5 << 20]);
                        break;
                    case "a reset":
                        stream.Reset();
                        return;
                }

                await stream.Output.FlushAsync(token);
                await stream.CloseWriteAsync();
            }
            catch (StreamResetException)
            {
                // The stream was rejected.
            }
            finally
            {
                ended.SetResult();
            }
        });
        await old.StartAsync();
        await using var fresh = await CrdtTestPeer.OnLoopback(clock: new FakeTimeProvider()).StartAsync();
        await fresh.DialAsync(old);
        await fresh.CatchUpAsync(old);
        await ended.Task.WaitAsync(_limit);

        // The peer is in its backoff, because no time has passed.
        Assert.Equal(1, fresh.Asked.Streams);
        Assert.InRange(fresh.Asked.Fetches, 400 - Rightly, 400);
    }

    [Fact]
    public async Task A_peer_that_falls_silent_is_waited_for_so_long_and_the_rest_is_fetched()
    {
        await using var old = CrdtTestPeer.OnLoopback(pins: 400);
        old.Network.Host.Handle(AncestorProtocol.Protocol, async (stream, token) =>
        {
            await TellAsync(old, stream, Rightly, token);
            await Task.Delay(Timeout.InfiniteTimeSpan, token);
        });
        await old.StartAsync();
        var clock = new FakeTimeProvider();
        await using var fresh = await CrdtTestPeer.OnLoopback(clock: clock).StartAsync();
        await fresh.DialAsync(old);
        await Eventually.HoldsAsync(() => fresh.Asked.WaitsFor == Rightly + 1);
        for (var second = 0; second < 11; second++)
            clock.Advance(TimeSpan.FromSeconds(1));
        await fresh.CatchUpAsync(old);
        Assert.Equal(1, fresh.Asked.Streams);
    }

    [Fact]
    public async Task A_cut_in_the_middle_is_made_good_by_another_stream()
    {
        await using var old = CrdtTestPeer.OnLoopback(pins: 2_000);
        var cut = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        old.Network.Host.Handle(AncestorProtocol.Protocol, async (stream, token) =>
        {
            if (cut.Task.IsCompleted)
            {
                await TellAsync(old, stream, int.MaxValue, token);
                await stream.CloseWriteAsync();
                return;
            }

            await TellAsync(old, stream, Rightly, token);
            await stream.Connection.CloseAsync();
            cut.SetResult();
        });
        await old.StartAsync();
        await using var fresh = await CrdtTestPeer.OnLoopback().StartAsync();
        var first = await fresh.DialAsync(old);
        await first.Closed.WaitAsync(_limit);
        await cut.Task.WaitAsync(_limit);
        await fresh.DialAsync(old);
        await fresh.CatchUpAsync(old);
        Assert.Equal(2, fresh.Asked.Streams);
        Assert.InRange(fresh.Asked.Fetches, 1, 2 * FewFetches);
    }

    [Fact]
    public async Task A_follower_reads_a_long_chain_in_one_stream()
    {
        await using var source = await CrdtTestPeer.OnLoopback(pins: 500, settings: new CrdtOptions { TrustAll = false }).StartAsync();
        await using var follower = await CrdtTestPeer.OnLoopback(clock: new FakeTimeProvider()).StartAsync();
        var connection = await follower.DialAsync(source);
        await connection.Identified.WaitAsync(_limit);
        await follower.CatchUpAsync(source);
        Assert.Equal(1, follower.Asked.Streams);
        Assert.InRange(follower.Asked.Fetches, 1, FewFetches);
    }

    [Fact]
    public async Task Followers_are_served_a_few_at_once_and_leave_room_for_trusted_peers()
    {
        var wary = new CrdtOptions { TrustAll = false };
        await using var source = await CrdtTestPeer.OnLoopback(pins: 5, clock: new FakeTimeProvider(), settings: wary).StartAsync();
        await using var first = await CrdtTestPeer.OnLoopback(settings: wary).StartAsync();
        await using var second = await CrdtTestPeer.OnLoopback(settings: wary).StartAsync();
        await using var third = await CrdtTestPeer.OnLoopback(settings: wary).StartAsync();
        PeerConnection[] connections = [await first.DialAsync(source), await second.DialAsync(source)];
        for (var i = 0; i < AncestorProtocol.MaxUntrustedStreams; i++)
        {
            // A request of which only the length arrives keeps its stream open, because the source's clock stands still.
            var stream = await connections[i % 2].NewStreamAsync(AncestorProtocol.Protocol, _limit);
            await stream.Output.WriteAsync(new byte[] { 1 }, _limit);
        }

        await Eventually.HoldsAsync(() => source.Protocols.Ancestors.ActiveStreams == AncestorProtocol.MaxUntrustedStreams);
        var connection = await third.DialAsync(source);
        Assert.Null(await AskAsync(connection, source));
        source.Consensus.Trust(third.Id);
        await using var served = await AskAsync(connection, source);
        Assert.NotNull(served);
    }

    [Fact]
    public async Task A_peer_that_is_not_trusted_is_not_asked()
    {
        await using var old = await CrdtTestPeer.OnLoopback(pins: 100).StartAsync();
        await using var wary = await CrdtTestPeer.OnLoopback(settings: new CrdtOptions { TrustAll = false }).StartAsync();
        var connection = await wary.DialAsync(old);
        await connection.Identified.WaitAsync(_limit);
        Assert.Null(wary.Protocols.ReadAncestors([old.Heads.Keys.Single()], old.Id));
        wary.Consensus.Trust(old.Id);
        await using var reader = wary.Protocols.ReadAncestors([old.Heads.Keys.Single()], null);
        Assert.Equal(old.Id, reader?.Peer);
    }

    [Fact]
    public async Task Ancestor_streams_are_limited_and_end_when_they_are_not_read()
    {
        var clock = new FakeTimeProvider();
        await using var old = await CrdtTestPeer.OnLoopback(pins: 10_000, clock: clock).StartAsync();
        await using var asker = await CrdtTestPeer.OnLoopback(settings: new CrdtOptions { TrustAll = false }).StartAsync();
        var connection = await asker.DialAsync(old);
        await using var first = await AskAsync(connection, old);
        await using var second = await AskAsync(connection, old);
        Assert.NotNull(first);
        Assert.NotNull(second);
        Assert.Null(await AskAsync(connection, old));
        await Eventually.HoldsAsync(() =>
        {
            // Again and again, as a teller may have begun to wait only after the clock had moved.
            clock.Advance(TimeSpan.FromMinutes(1));
            return old.Protocols.Ancestors.ActiveStreams == 0;
        });
    }

    [Fact]
    public async Task A_joining_peer_serves_a_wanted_block_as_soon_as_it_is_received()
    {
        await using var old = await CrdtTestPeer.OnLoopback(pins: 200).StartAsync();
        await using var between = await CrdtTestPeer.OnLoopback().StartAsync();
        await using var behind = await PeeringTestPeer.StartAsync(
            PeeringTestPeer.SettingsFor(PeeringTestPeer.Hidden), p => p.Replica.TrustAll = false);
        await behind.Network.Host.DialAsync(between.Network.Host.ListenAddresses[0].WithPeer(between.Id), _limit);
        var bytes = await OldestAsync(old);
        var waiting = behind.Protocols.FetchAsync(BlockId.FromBlock(bytes).ToCid(), between.Id, _limit);
        await Eventually.HoldsAsync(() => between.Network.Host.Traffic.Any(t => t.Protocol.StartsWith("/ipfs/bitswap", StringComparison.Ordinal) && t.Received > 0));

        await between.DialAsync(old);
        Assert.Equal(bytes, (await waiting.WaitAsync(_limit)).ToArray());
    }

    private async Task<byte[]> OldestAsync(CrdtTestPeer peer)
    {
        var walk = new AncestorTraversal(peer.Consensus.Blocks);
        await walk.BeginAsync(peer.Heads.Keys.Single(), _limit);
        ReadOnlyMemory<byte> oldest = default;
        while (await walk.NextAsync(_limit) is { } block)
            oldest = block;
        return oldest.ToArray();
    }

    /// <summary>Requests the ancestors of a peer's heads; returns the stream after its first block, or null if it was reset.</summary>
    private async Task<PeerStream?> AskAsync(PeerConnection connection, CrdtTestPeer of)
    {
        PeerStream? stream = null;
        try
        {
            stream = await connection.NewStreamAsync(AncestorProtocol.Protocol, _limit);
            stream.Output.WriteFrame(HeadsBroadcast.Encode([.. of.Heads.Keys]));
            await stream.Output.FlushAsync(_limit);
            Assert.Equal(of.Heads.Keys.Single(), BlockId.FromBlock(await stream.Input.ReadFrameBytesAsync(1 << 20, _limit)));
            return stream;
        }
        catch (StreamResetException)
        {
            stream?.Reset();
            return null;
        }
    }

    /// <summary>Sends valid blocks; returns the last one.</summary>
    private static async Task<byte[]> TellAsync(CrdtTestPeer peer, PeerStream stream, int blocks, CancellationToken cancellationToken)
    {
        var question = await stream.Input.ReadFrameBytesAsync(1 << 18, cancellationToken);
        var walk = new AncestorTraversal(peer.Consensus.Blocks);
        foreach (var block in HeadsBroadcast.Parse(question))
            await walk.BeginAsync(block, cancellationToken);
        ReadOnlyMemory<byte> last = default;
        for (var i = 0; i < blocks && await walk.NextAsync(cancellationToken) is { } block; i++)
            stream.Output.WriteFrame((last = block).Span);
        await stream.Output.FlushAsync(cancellationToken);
        return last.ToArray();
    }
}
