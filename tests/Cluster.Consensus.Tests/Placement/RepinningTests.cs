using Cluster.Consensus.Jobs;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using Libp2p;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>Peers 1 to 4 are members, and peers 1 and 2 hold CID 1.</summary>
public sealed class RepinningTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly TestPeer _peer = new(
        new ClusterOptions { AllocateBy = ["freespace"], DisableRepinning = false },
        wrap: static inner => new FakePeersetConsensus(inner, Self) { HasExplicitPeerset = true, RemovalError = null });

    private FakePeersetConsensus Peerset => (FakePeersetConsensus)_peer.Consensus;

    private IReadOnlyList<PeerId> Holders => _peer.State.Find(Cid(1))!.Allocations!;

    public async ValueTask InitializeAsync()
    {
        Peerset.Members.UnionWith([Id(1), Id(2), Id(3), Id(4)]);
        _peer.HaveFreeSpace(1, 2, 3, 4);
        await _peer.PinAsync(Request(1, Factors(2, 2)));
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task A_removal_that_is_rejected_times_out_or_is_cancelled_moves_nothing()
    {
        Exception[] errors =
        [
            new ClusterException(ClusterErrorKind.FailedPrecondition, "crdt consensus component cannot remove peers"),
            new ClusterException(ClusterErrorKind.Unavailable, "timed out waiting for leader"),
            new OperationCanceledException(),
        ];
        foreach (var error in errors)
        {
            Peerset.RemovalError = error;
            Assert.Same(error, await Record.ExceptionAsync(() => _peer.Membership.RemoveAsync(Id(1), default, force: true)));
            Assert.Empty(new JobStore(_peer.Database).List());
            Assert.Equal([Id(1), Id(2)], Holders);
        }
    }

    [Fact]
    public async Task A_removed_peer_leaves_all_allocations_also_where_others_have_enough_copies()
    {
        Peerset.Trusted.UnionWith(Peerset.Members);
        await _peer.PinAsync(Request(2, Factors(2, 3)));
        await _peer.Membership.RemoveAsync(Id(1), default, force: true);
        Assert.Equal([Id(2), Id(3)], Holders);
        Assert.Equal([Id(2), Id(3)], _peer.State.Find(Cid(2))!.Allocations!);
    }

    [Fact]
    public async Task Repinning_writes_no_pin_that_a_due_merge_of_states_removes()
    {
        var merged = new TaskCompletionSource();
        Peerset.StateMerged = merged.Task;
        await _peer.PinAsync(Request(2, Factors(2, 2)));

        var step = _peer.Repinner.StepAsync(new JobKey(_peer.Repinner.Kinds[0], Id(1)), default, default);
        await _peer.Consensus.CommitAsync([Cluster.Consensus.Replication.StateOperation.Remove(Cid(2))], default);
        merged.SetResult();

        Assert.Equal(1, (await step.WaitAsync(Timeout)).Examined);
        Assert.Null(_peer.State.Find(Cid(2)));
    }

    [Fact]
    public async Task A_removal_moves_nothing_while_repinning_is_disabled()
    {
        await using var peer = new TestPeer(wrap: static inner =>
            new FakePeersetConsensus(inner, Self) { HasExplicitPeerset = true, Members = { Id(1), Id(2) }, RemovalError = null });
        peer.HaveFreeSpace(1, 2);
        await peer.PinAsync(Request(1, Factors(1, 1)));
        await peer.Membership.RemoveAsync(Id(1), default, force: true);
        Assert.Equal([Id(1)], peer.State.Find(Cid(1))!.Allocations!);
    }

    [Fact]
    public async Task A_removal_succeeds_while_slow_repinning_goes_on()
    {
        Peerset.Trusted.UnionWith(Peerset.Members);
        var commits = HoldCommits();
        var removal = _peer.Membership.RemoveAsync(Id(1), default, force: true);
        await _peer.Clock.PassUntilAsync(removal, PeerRemover.RepinningTimeout);
        await removal;
        Assert.Equal([Id(1), Id(2)], Holders);

        commits.SetResult();
        await _peer.State.WaitForChangeAsync(1, default).WaitAsync(Timeout);
        Assert.Equal([Id(2), Id(3)], Holders);
    }

    [Fact]
    public async Task A_peer_that_is_added_again_keeps_the_pins_that_have_not_moved_yet()
    {
        HoldCommits();
        var removal = _peer.Membership.RemoveAsync(Id(1), default, force: true);

        // The peer is added; only its description cannot be fetched without a network.
        await Assert.ThrowsAsync<ClusterException>(() => _peer.Membership.AddAsync(Id(1), default));

        await removal.WaitAsync(Timeout);
        Assert.Empty(new JobStore(_peer.Database).List());
        Assert.Equal([Id(1), Id(2)], Holders);
    }

    [Fact]
    public void An_interrupted_job_is_resumed_only_while_its_peer_is_away()
    {
        var job = new JobKey(JobKind.Removal, Id(1));
        Assert.False(_peer.Repinner.ShouldResume(job));
        Peerset.Members.Remove(Id(1));
        Assert.True(_peer.Repinner.ShouldResume(job));
    }

    [Theory]
    [InlineData(JobKind.Removal)]
    [InlineData(JobKind.Expiry)]
    public async Task A_job_of_several_steps_examines_each_pin_once_although_some_fail(JobKind kind)
    {
        // A shard that a root needs cannot be unpinned, and no peer can take a pin with invalid factors: the odd pins stay in the index.
        var expiry = kind == JobKind.Expiry ? GoTime.FromUnix(1000) : GoTime.Zero;
        var good = Request(0, Factors(1, 1) with { ExpireAt = expiry }) with { Allocations = [Id(4)] };
        var bad = good with { Type = PinType.Shard, MaxDepth = 1, Options = Factors(5, 4) with { ExpireAt = expiry } };
        await _peer.ForceAsync([.. Enumerable.Range(10, 1200).Select(number => (number % 2 == 0 ? good : bad) with { Cid = Cid(number) })]);
        await _peer.ForceAsync(Request(1) with { Type = PinType.Meta, Reference = Cid(2), MaxDepth = 0 });
        _peer.Daemon.Dags[Cid(2)] = [.. Enumerable.Range(10, 1200).Where(number => number % 2 == 1).Select(number => Cid(number))];

        var progress = await _peer.Jobs.RunAsync(new JobKey(kind, kind == JobKind.Expiry ? default : Id(4)), default).WaitAsync(Timeout);

        Assert.Equal((1200, 600, 600), (progress.Examined, progress.Changed, progress.Failed));
    }

    private TaskCompletionSource HoldCommits()
    {
        var commits = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Peerset.BeforeCommit = commits.Task.WaitAsync;
        return commits;
    }
}
