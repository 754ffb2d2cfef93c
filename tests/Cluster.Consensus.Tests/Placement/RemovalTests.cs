using Cluster.Consensus.Lifetime;
using Cluster.Consensus.Placement;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Consensus.Tests.Placement.MoveFixture;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Placement;

public sealed class RemovalTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rejected_removal_moves_nothing_and_force_overrides_it(bool repins)
    {
        await using var cluster = new MoveFixture(repins ? Automatic : Manual, 1, 2);
        await cluster.PinAsync([1]);
        await cluster.PinAsync([1, 2]);
        cluster.Set(2, CopyState.Failed);
        var error = await Assert.ThrowsAsync<ClusterException>(() => cluster.Peer.Membership.RemoveAsync(Id(1), default));
        Assert.Contains($"holds the last copy of {(repins ? 1 : 2)} pins", error.Message);
        await cluster.RunAsync();
        Assert.Equal(0, cluster.Writes);
        Assert.Empty(cluster.Peer.State.Jobs.All);

        await cluster.Peer.Membership.RemoveAsync(Id(1), default, force: true);
        Assert.DoesNotContain(Id(1), cluster.Peerset.Members);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_running_member_stays_while_the_others_are_no_majority(bool repins)
    {
        await using var cluster = new MoveFixture(repins ? Automatic : Manual, 1, 2);
        await cluster.PinAsync([1, 2], minimum: 1);
        cluster.Set(3, CopyState.Absent);
        cluster.Set(4, CopyState.Absent);

        var error = await Assert.ThrowsAsync<ClusterException>(() => cluster.Peer.Membership.RemoveAsync(Id(1), default));
        Assert.Contains("Raft needs 3 of the 4 remaining members and 2 of them run", error.Message);
        Assert.EndsWith($"{Id(3)}, {Id(4)}", error.Message);
        Assert.Equal((Contracts.ErrorCause.MajorityAtRisk, $"{Id(3)},{Id(4)}"), (error.Cause, error.Facts["down"]));
        Assert.Empty(cluster.Peer.State.Jobs.All);

        await cluster.Peer.Membership.RemoveAsync(Id(3), default);
        await cluster.Peer.Membership.RemoveAsync(Id(1), default, force: true);
        Assert.DoesNotContain(Id(1), cluster.Peerset.Members);
    }

    [Fact]
    public async Task A_refused_maintenance_gives_the_last_copies_and_the_majority()
    {
        await using var cluster = new MoveFixture(Manual, 1, 2);
        await cluster.PinAsync([1]);
        cluster.Set(3, CopyState.Absent);
        cluster.Set(4, CopyState.Absent);

        var error = await Assert.ThrowsAsync<ClusterException>(
            () => cluster.Commands.StartMaintenanceAsync(Id(1), TimeSpan.FromHours(1), default));

        Assert.Equal((Contracts.ErrorCause.LastCopies, "MAJORITY_AT_RISK"), (error.Cause, error.Facts["also"]));
        Assert.Equal(("1", "2", $"{Id(3)},{Id(4)}"), (error.Facts["count"], error.Facts["left"], error.Facts["down"]));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task A_peer_that_the_majority_needs_does_not_leave_at_shutdown(int down, bool stays)
    {
        await using var cluster = new MoveFixture(Manual with { LeaveOnShutdown = true }, 0, 1);
        var peer = cluster.Peer;
        foreach (var member in Enumerable.Range(3, down))
            cluster.Set(member, CopyState.Absent);
        var leaver = new ClusterLeaver(Self, peer.Consensus, peer.Guard, peer.Settings, peer.Readiness, NullLogger.Instance);

        await leaver.PrepareAsync(default);
        await leaver.LeaveAsync(default);

        Assert.Equal(stays, cluster.Peerset.Members.Contains(Self));
    }

    [Fact]
    public async Task A_live_peer_is_removed_after_its_drain_and_its_mark_goes()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2);
        await cluster.PinAsync([1]);
        var removal = cluster.Peer.Membership.RemoveAsync(Id(1), default);
        await cluster.Peer.Clock.SleeperAsync();
        Assert.Contains(Id(1), cluster.Peerset.Members);
        await cluster.RunAsync();
        cluster.Pass(TimeSpan.FromSeconds(1));
        await removal.WaitAsync(TimeSpan.FromMinutes(2));
        Assert.Equal("2", cluster.GetHolders());
        Assert.DoesNotContain(Id(1), cluster.Peerset.Members);
        Assert.Empty(cluster.Peer.State.Jobs.All);
    }

    [Fact]
    public async Task A_removal_waits_for_a_large_copy_as_long_as_bytes_are_hashed()
    {
        await using var cluster = new MoveFixture(Manual, 1, 2);
        await cluster.PinAsync([1, 2]);
        var clock = cluster.Peer.Clock;
        var samples = 0;
        cluster.Peer.Copies.Confirms = false;
        cluster.Peer.Copies.GetHashedBytes = () => Math.Min(++samples, 5);

        var removal = cluster.Peer.Guard.PrepareRemovalAsync(Id(1), default);
        await Eventually.HoldsAsync(() =>
        {
            clock.Advance(TimeSpan.FromMinutes(1));
            return removal.IsCompleted;
        });

        Assert.Contains("still being hashed", (await Assert.ThrowsAsync<ClusterException>(() => removal)).Message);
        Assert.Equal(6, samples);
    }

    [Theory]
    [InlineData(true, CopyState.Good, false)]
    [InlineData(true, CopyState.Waiting, true)]
    [InlineData(false, CopyState.Good, true)]
    public async Task A_peer_with_a_last_copy_does_not_leave_at_shutdown(bool repins, CopyState receiver, bool stays)
    {
        await using var cluster = new MoveFixture(Manual with { DisableRepinning = !repins, LeaveOnShutdown = true }, 0, 1);
        var peer = cluster.Peer;
        await cluster.PinAsync([0]);
        cluster.Set(1, receiver);
        var leaver = new ClusterLeaver(Self, peer.Consensus, peer.Guard, peer.Settings, peer.Readiness, NullLogger.Instance);
        var marked = peer.State.Jobs.WhenChanged;
        var preparation = leaver.PrepareAsync(default);
        await Task.WhenAny(marked, preparation);
        await cluster.RunAsync();
        cluster.Pass(DepartureGuard.LeaveTimeout);
        await preparation.WaitAsync(TimeSpan.FromMinutes(2));
        await leaver.LeaveAsync(default);
        Assert.Equal(stays, cluster.Peerset.Members.Contains(Self));
        Assert.Empty(peer.State.Jobs.All);
    }
}
