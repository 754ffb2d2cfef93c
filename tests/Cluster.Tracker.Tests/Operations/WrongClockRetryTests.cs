using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Tests.Operations;

public sealed class WrongClockRetryTests
{
    private static readonly TimeSpan Error = TimeSpan.FromDays(3);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly OperationTrackerFixture _peer = new(new() { UnpinGrace = TimeSpan.FromDays(1) });

    public WrongClockRetryTests()
    {
        _peer.Tick(Second);
        _peer.StepClock(Error);
        _peer.Track(1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_pin_that_failed_while_the_clock_was_ahead_is_retried_when_that_is_set_right(bool restarts)
    {
        _peer.Fail(1);
        _peer.Tracker.Scheduler.DaemonLost(_peer.Now);
        _peer.Tracker.Scheduler.DaemonReturned(_peer.Now);
        _peer.StepClock(-Error);
        if (restarts)
            _peer.Restart();
        _peer.Tick(Second);
        Assert.IsType<StartPin>(Assert.Single(_peer.Requests).Value);
    }

    [Fact]
    public void A_restart_keeps_the_delay_of_a_retry()
    {
        _peer.Fail(1);
        _peer.Restart();
        _peer.Tick(Second);
        Assert.Empty(_peer.Requests);
    }

    [Fact]
    public void Setting_the_clock_back_shortens_no_grace()
    {
        _peer.Complete(1);
        _peer.Untrack(1);
        var end = _peer.View(1).Pin!.RetryAt;
        _peer.StepClock(-Error);
        _peer.Tick(Second);
        Assert.Equal((TrackedPinState.InGrace, end), (_peer.State(1), _peer.View(1).Pin!.RetryAt));
    }
}
