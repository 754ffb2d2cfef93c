using System.Collections.Concurrent;
using Cluster.Consensus.PeerRpc;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Ipld;
using Libp2p;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PeerRpc;

/// <summary>Tests of sending blocks to the IPFS daemons of other peers.</summary>
public sealed class BlockTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private TestCluster _cluster = new([]);

    public async ValueTask InitializeAsync() => _cluster = new TestCluster(await RpcTestPeer.ClusterAsync(3));

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Blocks_of_every_size_arrive_in_order()
    {
        // Larger than a stream's first window, too: it opens only while the block is being read.
        var sizes = new[] { 0, 1, 1000, 262_158, 2 << 20, 5 };
        var blocks = sizes.Select((size, n) => BlockOf(n, size)).ToList();
        long written = 0;
        await _cluster[0].Remote.DaemonOf(_cluster[1].Id).PutBlocksAsync(AsyncOf(blocks), () => null, count => written += count, CancellationToken.None).WaitAsync(Limit);
        Assert.Equal(blocks, _cluster[1].Core.Daemon.Stored);
        Assert.Equal(sizes.Length, written);
    }

    [Fact]
    public async Task A_drained_peer_refuses_the_blocks_of_a_sender_that_does_not_know_it()
    {
        await _cluster[1].Core.ForceAsync(new ClusterJob(ClusterJobType.Drain, _cluster[1].Id).ToPin());
        var daemon = _cluster[0].Remote.DaemonOf(_cluster[1].Id);
        var error = await Assert.ThrowsAsync<ClusterException>(
            () => daemon.PutBlocksAsync(EndlessAsync(), () => null, _ => { }, CancellationToken.None)).WaitAsync(Limit);
        Assert.Contains("is being drained", error.Message);
        Assert.Empty(_cluster[1].Core.Daemon.Stored);
        Assert.False(_cluster[1].Parts.Uploads.HasOpen);
    }

    [Fact]
    public async Task No_block_at_all_is_the_originals_error()
    {
        var error = await Assert.ThrowsAsync<ClusterException>(() =>
            _cluster[0].Remote.DaemonOf(_cluster[1].Id).PutBlocksAsync(AsyncOf([]), () => null, _ => { }, CancellationToken.None));
        Assert.Equal("BlockStream: no blocks to peek in blocks channel", error.Message);
    }

    [Fact]
    public async Task The_error_of_a_rejecting_IPFS_daemon_is_returned()
    {
        _cluster[1].Core.Daemon.Error = "Post \"http://127.0.0.1:5001/api/v0/block/put\": connection refused";
        var error = await Assert.ThrowsAsync<ClusterException>(() =>
            _cluster[0].Remote.DaemonOf(_cluster[1].Id).PutBlocksAsync(EndlessAsync(), () => null, _ => { }, CancellationToken.None)).WaitAsync(Limit);
        Assert.Equal(_cluster[1].Core.Daemon.Error, error.Message);
        await _cluster.IdleAsync();
    }

    [Fact]
    public async Task The_cause_of_a_rejection_arrives_whatever_its_text_is()
    {
        _cluster[1].Core.Daemon.BeforeEachBlock =
            _ => throw new ClusterException(ClusterErrorKind.ResourceExhausted, Contracts.ErrorCause.PeerFull, "reworded");
        var daemon = _cluster[0].Remote.DaemonOf(_cluster[1].Id);

        var error = await Assert.ThrowsAsync<ClusterException>(
            () => daemon.PutBlocksAsync(AsyncOf([BlockOf(1, 9)]), () => null, _ => { }, CancellationToken.None));

        Assert.Equal((Contracts.ErrorCause.PeerFull, "reworded"), (error.Cause, error.Message));
    }

    [Fact]
    public async Task A_slow_daemon_holds_the_sender_back()
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster[1].Core.Daemon.BeforeEachBlock = token =>
        {
            asked.TrySetResult();
            return open.Task.WaitAsync(token);
        };
        var first = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var sent = 0;
        var sending = _cluster[0].Remote.DaemonOf(_cluster[1].Id).PutBlocksAsync(CountedAsync(), () => null, _ => { }, CancellationToken.None);
        await asked.Task.WaitAsync(Limit);
        await first.Task.WaitAsync(Limit);
        await _cluster[0].RoundTripsAsync(_cluster[1]);
        Assert.InRange(Volatile.Read(ref sent), 1, 40);
        open.SetResult();
        await sending.WaitAsync(Limit);
        Assert.Equal(100, _cluster[1].Core.Daemon.Stored.Count);

        async IAsyncEnumerable<IReadOnlyList<V1.Block>> CountedAsync()
        {
            while (sent < 100)
            {
                await Task.Yield();
                yield return [BlockOf(sent, 262_144)];
                Volatile.Write(ref sent, sent + 1);
                first.TrySetResult();
            }
        }
    }

    [Fact]
    public async Task A_peer_that_takes_nothing_more_and_sends_no_notices_has_failed()
    {
        var clock = new RecordingTimeProvider();
        await using var cluster = new TestCluster(await RpcTestPeer.ClusterAsync(2, clock: clock));
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster[1].Core.Daemon.BeforeEachBlock = token =>
        {
            asked.TrySetResult();
            return Task.Delay(Timeout.Infinite, token);
        };
        var sending = cluster[0].Remote.DaemonOf(cluster[1].Id).PutBlocksAsync(EndlessAsync(), () => null, _ => { }, CancellationToken.None);
        await asked.Task.WaitAsync(Limit);
        await clock.PassUntilAsync(sending, TransferWatch.DefaultStuckTimeout);
        var error = await Assert.ThrowsAsync<ClusterException>(() => sending);
        Assert.Equal(ClusterErrorKind.Unavailable, error.Kind);
        Assert.StartsWith("no progress for 12", error.Message, StringComparison.Ordinal);
        await cluster.IdleAsync();
    }

    [Fact]
    public async Task A_peer_that_holds_an_upload_back_for_ten_minutes_keeps_it()
    {
        var (clock, serverClock) = (new RecordingTimeProvider(), new RecordingTimeProvider());
        await using var cluster = new TestCluster(await RpcTestPeer.ClusterAsync(2, clock: clock, serverClock: serverClock));
        var open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster[1].Core.Daemon.BeforeEachBlock = open.Task.WaitAsync;
        var end = new V1.UploadEnd { Roots = { BlockOf(1, 9).Cid }, Pinning = V1.UploadPinning.Roots };
        var sending = cluster[0].Remote.DaemonOf(cluster[1].Id).PutBlocksAsync(AsyncOf([BlockOf(1, 9)]), () => end, _ => { }, default);
        for (var step = 0; step < 30; step++)
        {
            // The peer sets its timer again when it has sent the notice.
            await serverClock.SleeperAsync();
            await cluster[0].RoundTripsAsync(cluster[1]);
            clock.Advance(TimeSpan.FromSeconds(20));
            serverClock.Advance(TimeSpan.FromSeconds(20));
        }

        Assert.False(sending.IsCompleted);
        open.SetResult();
        Assert.True(await sending.WaitAsync(Limit));
    }

    [Fact]
    public async Task A_source_that_fails_ends_the_stream_and_nothing_counts_as_stored()
    {
        var error = await Assert.ThrowsAsync<ClusterException>(() =>
            _cluster[0].Remote.DaemonOf(_cluster[1].Id).PutBlocksAsync(FailingAsync(), () => null, _ => Assert.Fail("told of blocks"), CancellationToken.None)).WaitAsync(Limit);
        Assert.Equal("the source broke", error.Message);
        await _cluster.IdleAsync();

        static async IAsyncEnumerable<IReadOnlyList<V1.Block>> FailingAsync()
        {
            yield return [BlockOf(1, 100)];
            await Task.Yield();
            throw new ClusterException("the source broke");
        }
    }

    [Fact]
    public async Task Several_IPFS_daemons_get_all_blocks_and_failures_are_reported()
    {
        var dead = PrivateKey.GenerateEd25519().PeerId;
        _cluster[2].Core.Daemon.Error = "disk full";
        var told = new Dictionary<PeerId, (long Written, string Error)>();
        var daemons = new[]
        {
            (_cluster[0].Id, (Clients.IIpfsConnector)_cluster[0].Core.Daemon), (_cluster[1].Id, _cluster[0].Remote.DaemonOf(_cluster[1].Id)),
            (_cluster[2].Id, _cluster[0].Remote.DaemonOf(_cluster[2].Id)), (dead, _cluster[0].Remote.DaemonOf(dead)),
        };
        await using (var fan = new BlockFanOut(daemons, TimeProvider.System, NullLogger.Instance, CancellationToken.None))
        {
            var reporting = fan.ReportAsync(
                response =>
                {
                    foreach (var destination in response.Destinations)
                    {
                        var peer = PeerId.FromBytes(destination.Peer.Span);
                        var known = told.GetValueOrDefault(peer, (0, ""));
                        told[peer] = (known.Item1 + destination.Written, known.Item2 + destination.Error?.Message);
                    }

                    return Task.CompletedTask;
                },
                CancellationToken.None);
            for (var i = 0; i < 50; i++)
                await fan.PutAsync(new SharedBlocks([BlockOf(2 * i, 100), BlockOf(2 * i + 1, 1000)]), CancellationToken.None).AsTask().WaitAsync(Limit);
            fan.Complete();
            await reporting.WaitAsync(Limit);
        }

        Assert.Equal(4, told.Count);
        Assert.Equal((100, ""), told[_cluster[0].Id]);
        Assert.Equal((100, ""), told[_cluster[1].Id]);
        Assert.Equal((0, "disk full"), told[_cluster[2].Id]);
        Assert.Equal((0, "failed to find any peer in table"), told[dead]);
        Assert.Equal(_cluster[0].Core.Daemon.Stored, _cluster[1].Core.Daemon.Stored);
        Assert.Equal(100, _cluster[1].Core.Daemon.Stored.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_destination_that_stands_still_is_reported_and_awaited_until_the_sender_drops_it(bool isDropped)
    {
        var (time, healthy, open) = (new RecordingTimeProvider(), new FakeIpfsConnector(), new TaskCompletionSource());
        var slow = new FakeIpfsConnector { BeforeEachBlock = open.Task.WaitAsync };
        var told = new ConcurrentQueue<V1.NetworkPutBlocksResponse.Types.Destination>();
        await using var fan = new BlockFanOut([(_cluster[0].Id, slow), (_cluster[1].Id, healthy)], time, NullLogger.Instance, default)
        {
            ReportsProgress = true,
        };
        var reporting = fan.ReportAsync(
            response =>
            {
                response.Destinations.ToList().ForEach(told.Enqueue);
                return Task.CompletedTask;
            },
            CancellationToken.None);
        var putting = PutAllAsync();
        await Eventually.HoldsAsync(() =>
        {
            time.Advance(TimeSpan.FromMinutes(1));
            return told.Any(each => each.Peer.Span.SequenceEqual(_cluster[0].Id.Bytes) && each.Progress?.StandstillMillis > 600_000);
        });
        Assert.False(putting.IsCompleted);

        if (isDropped)
            await fan.DropAsync(_cluster[0].Id);
        else
            open.SetResult();
        await Task.WhenAll(putting, reporting).WaitAsync(Limit);
        Assert.Equal((isDropped ? 0 : 20, 20), (slow.Stored.Count, healthy.Stored.Count));
        Assert.Equal(isDropped ? 1 : 0, told.Count(static each => each.Error is not null));

        async Task PutAllAsync()
        {
            for (var i = 0; i < 20; i++)
                await fan.PutAsync(new SharedBlocks([BlockOf(i, 100)]), CancellationToken.None);
            fan.Complete();
        }
    }

    [Fact]
    public async Task Large_blocks_hold_the_sender_back_by_their_bytes()
    {
        var open = new TaskCompletionSource();
        var slow = new FakeIpfsConnector { BeforeEachBlock = open.Task.WaitAsync };
        await using var fan = new BlockFanOut([(_cluster[0].Id, slow)], TimeProvider.System, NullLogger.Instance, default);

        await fan.PutAsync(new SharedBlocks([BlockOf(1, 3 << 20)]), default);
        var second = fan.PutAsync(new SharedBlocks([BlockOf(2, 3 << 20)]), default).AsTask();

        Assert.False(second.IsCompleted);
        open.SetResult();
        await second.WaitAsync(Limit);
    }

    [Fact]
    public async Task A_failure_during_a_report_is_reported_too()
    {
        // Continuations run within SetException, so that all has ended when it returns.
        var second = new TaskCompletionSource();
        var daemon = new FakeIpfsConnector();
        daemon.BeforeEachBlock = _ => daemon.Stored.IsEmpty ? Task.CompletedTask : second.Task;
        var told = new List<string>();
        await using var fan = new BlockFanOut([(_cluster[0].Id, daemon)], TimeProvider.System, NullLogger.Instance, CancellationToken.None);
        var reporting = fan.ReportAsync(
            response =>
            {
                var destination = Assert.Single(response.Destinations);
                told.Add($"{destination.Written} {destination.Error?.Message}");
                second.TrySetException(new ClusterException("disk full"));
                return Task.CompletedTask;
            },
            CancellationToken.None);
        await fan.PutAsync(new SharedBlocks([BlockOf(1, 100)]), CancellationToken.None);
        await fan.PutAsync(new SharedBlocks([BlockOf(2, 100)]), CancellationToken.None);
        await reporting.WaitAsync(Limit);
        Assert.Equal(["1 ", "0 disk full"], told);
    }

    [Fact]
    public async Task A_peer_receives_the_roots_confirms_their_pins_and_can_be_told_to_abort()
    {
        var end = new V1.UploadEnd { UploadId = ByteString.CopyFrom(7), Roots = { BlockOf(1, 9).Cid }, Pinning = V1.UploadPinning.Roots };
        var daemon = _cluster[0].Remote.DaemonOf(_cluster[1].Id);
        Assert.True(await daemon.PutBlocksAsync(AsyncOf([BlockOf(1, 9)]), () => end, _ => { }, CancellationToken.None));
        Assert.Equal(end, _cluster[1].Core.Daemon.End);
        await daemon.AbortUploadAsync(end.UploadId, CancellationToken.None);
        Assert.Null(_cluster[1].Core.Daemon.End);
    }

    [Fact]
    public async Task Hash_functions_and_codecs_may_change_within_a_stream()
    {
        var cids = new[] { "bafkreicysg23kiwv34eg2d7qweipxwosdo2py4ldv42nbauguluen5v6am", "QmfYbfjP7BNyGvZA6FfrMxk8DzUTM4J7XZJaHzNjbhL3Bz" }.Select(Cid.Parse).ToList();
        await _cluster[0].Remote.DaemonOf(_cluster[1].Id).PutBlocksAsync(
            AsyncOf([.. cids.Select(c => new V1.Block { Cid = ByteString.CopyFrom(c.Bytes), Data = ByteString.CopyFrom(1) })]), () => null, _ => { }, CancellationToken.None);
        Assert.Equal(cids, _cluster[1].Core.Daemon.Stored.Select(b => Cid.FromBytes(b.Cid.Span)));
    }

    private static V1.Block BlockOf(int number, int size)
    {
        var data = new byte[size];
        new Random(number).NextBytes(data);
        return new V1.Block { Cid = ByteString.CopyFrom(TestPeer.Cid(number).Bytes), Data = UnsafeByteOperations.UnsafeWrap(data) };
    }

    private static async IAsyncEnumerable<IReadOnlyList<V1.Block>> AsyncOf(IReadOnlyList<V1.Block> blocks)
    {
        foreach (var block in blocks)
        {
            await Task.Yield();
            yield return [block];
        }
    }

    private static async IAsyncEnumerable<IReadOnlyList<V1.Block>> EndlessAsync()
    {
        for (var i = 0; ; i++)
        {
            await Task.Yield();
            yield return [BlockOf(i, 100_000)];
        }
    }
}
