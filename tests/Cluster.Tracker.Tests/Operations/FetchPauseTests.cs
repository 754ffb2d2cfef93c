using Cluster.Tracker.Operations;
using Cluster.Tracker.Services;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

public sealed class FetchPauseTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly OperationTrackerFixture _peer = new();

    private bool IsFetching => _peer.State(1) == TrackedPinState.Pinning;

    [Fact]
    public void A_paused_fetch_is_cancelled_stays_queued_with_its_reason_and_completes_after_it_is_resumed()
    {
        _peer.Track(1);
        Pause();
        Assert.Empty(_peer.Requests);
        Assert.Equal((TrackedPinState.PinQueued, FetchPauses.Reason), (_peer.State(1), _peer.View(1).Error));

        _peer.Tracker.Pauses.Resume(CidOf(1), _peer.Now);
        _peer.Take();
        _peer.Complete(1);
        Assert.Equal((TrackedPinState.Pinned, string.Empty), (_peer.State(1), _peer.View(1).Error));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_pause_outlasts_a_restart_and_ends_unless_it_is_renewed(bool hasFailed)
    {
        _peer.Track(1);
        if (hasFailed)
            _peer.Fail(1);
        for (var renewals = 0; renewals < 5; renewals++)
        {
            Pause();
            _peer.Restart();
            _peer.Tick(FetchPauses.Length - Second);
            Assert.False(IsFetching);
        }

        _peer.Tick(Second);
        Assert.True(IsFetching);
    }

    [Fact]
    public void A_paused_fetch_reports_the_bytes_that_it_had_received()
    {
        _peer.Track(1);
        _peer.Tracker.Scheduler.Progressed(_peer.RequestOf(1), _peer.Now, bytes: 5000, blocks: 3);
        Pause();
        _peer.Restart();
        _peer.Tick(FetchPauses.Length - Second);
        Pause();
        Assert.Equal(5000, CopyReportMapper.ToMessage(_peer.View(1).Pin!, TimeSpan.Zero, _peer.Now)!.PausedBytes);
    }

    [Fact]
    public void A_clock_that_is_set_back_prolongs_no_pause()
    {
        _peer.StepClock(TimeSpan.FromDays(3));
        _peer.Track(1);
        Pause();
        _peer.StepClock(-TimeSpan.FromDays(3));
        _peer.Tick(Second);
        Assert.True(IsFetching);
    }

    [Fact]
    public void A_move_ends_a_pause_and_is_never_paused()
    {
        _peer.Track(1);
        Pause();
        _peer.Tracker.Track(Wanted(1) with { IsMoving = true }, _peer.Now);
        Pause();
        Assert.True(IsFetching);
    }

    [Fact]
    public void A_new_holder_of_a_repair_is_never_paused()
    {
        _peer.Tracker.Track(Wanted(1) with { AddsHolder = true }, _peer.Now);
        Pause();
        Assert.True(IsFetching);
    }

    [Theory]
    [InlineData(7, false)]
    [InlineData(8, true)]
    [InlineData(0, true)]
    public void Only_the_write_of_another_party_ends_a_pause(ulong writer, bool goesOn)
    {
        _peer.Tracker.Track(Wanted(1) with { Owner = 7 }, _peer.Now);
        Pause();
        Assert.False(_peer.Tracker.Recover(CidOf(1), _peer.Now));
        _peer.Tracker.Track(Wanted(1) with { Owner = writer }, _peer.Now);
        _peer.Take();
        Assert.Equal((goesOn, goesOn ? string.Empty : FetchPauses.Reason), (IsFetching, _peer.View(1).Error));
        _peer.Tick(FetchPauses.Length);
        Assert.True(IsFetching);
    }

    [Fact]
    public void A_copy_that_is_fetched_again_is_never_paused()
    {
        _peer.Track(1);
        _peer.Complete(1);
        Pause();
        Assert.Equal(TrackedPinState.Pinned, _peer.State(1));

        _peer.Tracker.Observe(CidOf(1), IpfsPinStatus.Unpinned, _peer.Now, _peer.Now);
        _peer.Recover(1);
        Pause();
        Assert.True(IsFetching);
    }

    [Fact]
    public void A_fetch_that_has_completed_just_before_its_pause_is_not_hidden_by_it()
    {
        _peer.Track(1);
        Pause();
        _peer.Tracker.Observe(CidOf(1), IpfsPinStatus.Recursive, _peer.Now, _peer.Now);
        _peer.Take();
        Assert.True(IsFetching);
    }

    private void Pause()
    {
        _peer.Tracker.Pauses.Pause(CidOf(1), _peer.Now);
        _peer.Take();
        _peer.Cancelled.ToList().ForEach(id => _peer.Fail(id, "context canceled"));
    }
}
