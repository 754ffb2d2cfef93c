using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset.Transfer;

namespace Cluster.Consensus.Tests;

public sealed class GroupCommitTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task Concurrent_commits_are_all_durable_in_order()
    {
        var commits = Enumerable.Range(0, 500).Select(i => Task.Run(async () => await _peer.ForceAsync(TestPeer.Request(i)))).ToList();
        var numbers = await Task.WhenAll(commits);

        Assert.Equal(500UL, _peer.State.Totals.Count);
        Assert.Equal(500UL, _peer.State.Totals.Sequence);
        Assert.All(numbers, n => Assert.InRange(n, 1UL, 500UL));
    }

    [Fact]
    public async Task Operations_that_arrive_during_a_write_share_the_next_one()
    {
        var writer = new GatedGroupCommitWriter { Gate = new ManualResetEventSlim() };
        using var commits = new GroupCommit(writer);
        var first = commits.CommitAsync([StateOperation.Remove(TestPeer.Cid(0))]);
        await Eventually.HoldsAsync(() => writer.Writes == 1);
        var others = await Task.WhenAll(Enumerable.Range(1, 500).Select(i => Task.Run(() => Task.FromResult(commits.CommitAsync([StateOperation.Remove(TestPeer.Cid(i))])))));
        writer.Gate.Set();
        await Task.WhenAll([first, .. others]).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(2, writer.Writes);
    }

    [Fact]
    public async Task Batching_bounds_a_batch_and_the_queue_holds_what_does_not_fit()
    {
        var batches = new List<int>();
        var writer = new GatedGroupCommitWriter { Gate = new ManualResetEventSlim() };
        var commits = new GroupCommit(writer, new CommitBatchingOptions(3, (_, items) => batches.Add(items)), new CommitQueueOptions(3 + 2, "full", "closed"));
        var accepted = new List<Task<ulong>> { commits.CommitAsync([StateOperation.Remove(TestPeer.Cid(0))]) };
        await Eventually.HoldsAsync(() => writer.Writes == 1);
        for (var i = 1; i <= 5; i++)
            accepted.Add(commits.CommitAsync([StateOperation.Remove(TestPeer.Cid(i))]));
        Assert.Equal("full", (await Assert.ThrowsAsync<ClusterException>(() => commits.CommitAsync([StateOperation.Remove(TestPeer.Cid(6))]))).Message);
        writer.Gate.Set();
        await Task.WhenAll(accepted).WaitAsync(TimeSpan.FromSeconds(60));
        commits.Dispose();
        Assert.Equal([1, 3, 2, 0], batches);
    }

    [Fact]
    public async Task One_that_cannot_be_written_does_not_take_the_others_with_it()
    {
        var bad = StateOperation.Put(new Pin { Cid = default });
        var tasks = new List<Task<ulong>>();
        for (var i = 0; i < 50; i++)
        {
            tasks.Add(_peer.Consensus.CommitAsync([i == 25 ? bad : StateOperation.Put(TestPeer.Request(i))], CancellationToken.None).AsTask());
        }

        for (var i = 0; i < 50; i++)
        {
            if (i == 25)
                await Assert.ThrowsAnyAsync<Exception>(() => tasks[25]);
            else
                await tasks[i];
        }

        Assert.Equal(49UL, _peer.State.Totals.Count);
    }

    [Fact]
    public async Task Removing_a_missing_pin_has_no_effect()
    {
        await _peer.Consensus.CommitAsync([StateOperation.Remove(TestPeer.Cid(1))], CancellationToken.None);
        Assert.Equal(0UL, _peer.State.Totals.Sequence);
        await _peer.Consensus.CommitAsync([], CancellationToken.None);
    }

    [Fact]
    public async Task Shutdown_writes_accepted_operations_and_rejects_new_ones()
    {
        var accepted = Enumerable.Range(0, 100).Select(i => _peer.ForceAsync(TestPeer.Request(i)).AsTask()).ToList();
        await _peer.Consensus.ShutdownAsync(CancellationToken.None);
        await Task.WhenAll(accepted);
        Assert.Equal(100UL, _peer.State.Totals.Count);
        var error = Assert.Throws<ClusterException>(() => { _ = _peer.ForceAsync(TestPeer.Request(1)).AsTask(); });
        Assert.Equal(ClusterErrorKind.Unavailable, error.Kind);
    }

    [Fact]
    public async Task Commits_during_shutdown_complete_or_are_rejected()
    {
        for (var round = 0; round < 200; round++)
        {
            var commits = new GroupCommit(new GatedGroupCommitWriter());
            using var start = new Barrier(3);
            var committing = Task.Run(async () =>
            {
                start.SignalAndWait();
                try
                {
                    while (true)
                        await commits.CommitAsync([StateOperation.Remove(TestPeer.Cid(1))]);
                }
                catch (ClusterException e) when (e.Kind == ClusterErrorKind.Unavailable)
                {
                    // Refused, as it should be.
                }
            });
            var ringing = Task.Run(() =>
            {
                start.SignalAndWait();
                for (var i = 0; i < 200; i++)
                    commits.RequestCommit();
            });
            start.SignalAndWait();
            commits.Dispose();
            await Task.WhenAll(committing, ringing).WaitAsync(TimeSpan.FromSeconds(60));
        }
    }

    [Fact]
    public async Task A_second_close_waits_for_pending_writes()
    {
        var writer = new GatedGroupCommitWriter { Gate = new ManualResetEventSlim() };
        var commits = new GroupCommit(writer);
        var accepted = commits.CommitAsync([StateOperation.Remove(TestPeer.Cid(1))]);
        var first = new Thread(commits.Dispose);
        first.Start();
        StandsStill(first);
        var written = false;
        var second = new Thread(() =>
        {
            commits.Dispose();
            written = accepted.IsCompletedSuccessfully;
        });
        second.Start();
        StandsStill(second);
        writer.Gate.Set();
        Assert.True(first.Join(TimeSpan.FromSeconds(60)) && second.Join(TimeSpan.FromSeconds(60)));
        Assert.True(written);
        await accepted;
    }

    [Fact]
    public async Task A_shutdown_completes_after_its_caller_is_cancelled()
    {
        // Cancelled, unless the shutdown was faster.
        await _peer.Consensus.ShutdownAsync(new CancellationToken(true)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.True(SpinWait.SpinUntil(IsClosed, TimeSpan.FromSeconds(60)));

        bool IsClosed()
        {
            try
            {
                _ = _peer.Consensus.CommitAsync([StateOperation.Remove(TestPeer.Cid(1))], CancellationToken.None).AsTask();
                return false;
            }
            catch (ClusterException)
            {
                return true;
            }
        }
    }

    [Fact]
    public async Task Alone_a_peer_can_neither_take_in_nor_lose_members()
    {
        Assert.Equal([TestPeer.Self], await _peer.Consensus.PeersAsync(CancellationToken.None));
        Assert.True(_peer.Consensus.IsTrusted(TestPeer.Self));
        await _peer.Consensus.AddPeerAsync(TestPeer.Self, CancellationToken.None);
        Assert.Equal(
            ClusterErrorKind.FailedPrecondition,
            (await Assert.ThrowsAsync<ClusterException>(() => _peer.Consensus.AddPeerAsync(TestPeer.Id(1), CancellationToken.None))).Kind);
        Assert.Equal(
            "cannot remove ourselves from a 1-peer cluster",
            (await Assert.ThrowsAsync<ClusterException>(() => _peer.Consensus.RemovePeerAsync(TestPeer.Self, CancellationToken.None))).Message);
    }

    [Fact]
    public async Task A_bad_import_leaves_everything_as_it_was_and_cleaning_empties()
    {
        await _peer.PinAsync(TestPeer.Request(1));
        var error = await Assert.ThrowsAsync<ClusterException>(() => _peer.Consensus.ImportAsync(
            new MemoryStream("{\"cid\":\"x\"}"u8.ToArray()), new StateImportOptions(), CancellationToken.None));
        Assert.StartsWith("error importing state: ", error.Message, StringComparison.Ordinal);
        Assert.NotNull(_peer.State.Find(TestPeer.Cid(1)));

        await _peer.Consensus.CleanAsync(CancellationToken.None);
        Assert.Equal(0UL, _peer.State.Totals.Count);
    }

    /// <summary>Waits until a thread waits for something, or has ended.</summary>
    private static void StandsStill(Thread thread) => Assert.True(
        SpinWait.SpinUntil(() => (thread.ThreadState & (ThreadState.WaitSleepJoin | ThreadState.Stopped)) != 0, TimeSpan.FromSeconds(60)));

    /// <summary>Writes nothing, as soon as it may.</summary>
    private sealed class GatedGroupCommitWriter : IGroupCommitWriter
    {
        private int _writes;

        public ManualResetEventSlim Gate { get; init; } = new(true);

        public ulong Sequence => 0;

        public int Writes => Volatile.Read(ref _writes);

        public ulong Write(IReadOnlyList<CommitRequest> requests)
        {
            Interlocked.Increment(ref _writes);
            Gate.Wait(TimeSpan.FromSeconds(60));
            return 0;
        }

        public void OnCommitted()
        {
        }
    }
}
