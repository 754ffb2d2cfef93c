using Cluster.Tracker.Operations;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

/// <summary>The version with the number N of the chain that begins with the CID 0 has the CID N.</summary>
public sealed class MissedVersionTests
{
    private readonly OperationTrackerFixture _peer = new();

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 2)]
    [InlineData(5, 6)]
    [InlineData(5, 1000)]
    public void The_last_whole_version_stays_until_the_newest_is_whole_however_many_were_missed(int held, int newest)
    {
        Hold(held);
        Track(newest);
        _peer.Untrack(held);
        _peer.Fail(newest);
        _peer.Restart();
        Track(newest);
        Assert.Equal(TrackedPinState.Deferred, Review(held));
        _peer.Complete(newest);
        Assert.Equal(TrackedPinState.Unpinning, Review(held));
    }

    [Fact]
    public void It_stays_when_the_removal_is_seen_before_the_newest_version()
    {
        Hold(5);
        _peer.Tracker.Scheduler.PauseUnpins();
        _peer.Untrack(5);
        Track(9);
        _peer.Tracker.Scheduler.ResumeUnpins(_peer.Now);
        Assert.Equal(TrackedPinState.Deferred, Review(5));
    }

    [Fact]
    public void It_stays_when_the_version_after_the_gap_is_replaced_before_it_is_whole()
    {
        Hold(5);
        Track(9);
        _peer.Untrack(5);
        Track(10);
        _peer.Untrack(9);
        Track(11);
        _peer.Untrack(10);
        Assert.Equal(TrackedPinState.Deferred, Review(5));
    }

    [Fact]
    public void It_stays_until_the_holders_of_the_newest_version_confirm_theirs()
    {
        Hold(5);
        Track(9, here: false);
        _peer.Complete(9);
        _peer.Untrack(5);
        var requested = _peer.RequestConfirmations();
        Assert.Equal([CidOf(9)], requested.Select(check => check.Cid));
        Assert.Equal(TrackedPinState.Deferred, _peer.State(5));
        _peer.Confirm(requested);
        Assert.Equal(TrackedPinState.Unpinning, Review(5));
    }

    [Fact]
    public void It_is_unpinned_with_the_newest_version()
    {
        Hold(5);
        Track(9);
        _peer.Untrack(5);
        _peer.Untrack(9);
        Assert.Equal(TrackedPinState.Unpinning, Review(5));
    }

    [Fact]
    public void An_unfinished_version_keeps_neither_later_versions_nor_those_of_other_chains()
    {
        Track(9);
        Hold(12);
        _peer.Track(500);
        _peer.Complete(500);
        _peer.Untrack(12);
        _peer.Untrack(500);
        Assert.Equal((TrackedPinState.Unpinning, TrackedPinState.Unpinning), (Review(12), Review(500)));
    }

    [Fact]
    public void Without_a_gap_an_unfinished_version_keeps_only_the_last_whole_one()
    {
        Hold(5);
        Hold(6);
        Track(7);
        Track(8);
        _peer.Untrack(5);
        _peer.Untrack(6);
        _peer.Untrack(7);
        Assert.Equal((TrackedPinState.Unpinning, TrackedPinState.Deferred), (Review(5), Review(6)));
    }

    private void Track(int number, bool here = true)
    {
        var entry = Wanted(number, _peer.Now, here);
        _peer.Tracker.Track(number == 0 ? entry : entry with { Ancestry = new(CidOf(0), CidOf(number - 1), (ulong)number) }, _peer.Now);
        _peer.Take();
    }

    private void Hold(int number)
    {
        Track(number);
        _peer.Complete(number);
    }

    private TrackedPinState Review(int number)
    {
        Assert.Empty(_peer.RequestConfirmations());
        return _peer.State(number);
    }
}
