using Cluster.Tracker.Operations;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

public sealed class ScrubTests
{
    private const string Damage = "block X does not match its hash";

    private readonly OperationTrackerFixture _peer = new();

    [Fact]
    public void Damage_stays_an_error_until_a_verification_finds_the_copy_whole()
    {
        Pin(1);
        Verify(1, Damage);
        _peer.Tracker.Observe(CidOf(1), IpfsPinStatus.Recursive, _peer.Now, _peer.Now);
        _peer.Track(1);
        Assert.True(_peer.Recover(1));
        _peer.Restart();
        _peer.Tick(TimeSpan.FromDays(1));
        Assert.Empty(_peer.Requests);
        Assert.Equal((TrackedPinState.PinError, $"the copy is damaged: {Damage}"), (_peer.State(1), _peer.View(1).Error));
        Assert.Equal(1, _peer.Index.Copies.Damaged);
        Verify(1);
        Assert.Equal((TrackedPinState.Pinned, "", 0L), (_peer.State(1), _peer.View(1).Error, _peer.Index.Copies.Damaged));
        Assert.Equal(CopyStatus.TooRecent, _peer.Tracker.ConfirmCopy(CidOf(1), false, _peer.Now));
    }

    [Fact]
    public void A_damaged_copy_is_retained_and_is_still_damaged_when_it_is_allocated_again()
    {
        Pin(1);
        Verify(1, Damage);
        _peer.Track(1, here: false);
        Assert.Equal(TrackedPinState.Retained, _peer.State(1));
        Pin(1);
        Assert.Equal(TrackedPinState.PinError, _peer.State(1));
    }

    [Fact]
    public void Healing_is_due_at_once_and_then_ever_more_rarely()
    {
        Pin(1);
        foreach (var seconds in new[] { 0, 5, 5, 10, 20, 40 })
        {
            Verify(1, Damage);
            Assert.Equal(TimeSpan.FromSeconds(seconds), GetDelay(1, TimeSpan.Zero));
            _peer.Pass(TimeSpan.FromSeconds(seconds));
        }
    }

    [Fact]
    public void A_block_that_stays_bad_has_the_other_copies_checked_once()
    {
        Pin(1, 2, 3);
        Verify(1, Damage);
        ReportUnhealed(Damage);
        AssertQueue(ScrubQueue.Routine);

        Verify(2);
        Verify(3);
        ReportUnhealed(Damage);
        AssertQueue(ScrubQueue.Urgent);

        ReportUnhealed("block Y is missing");
        AssertQueue(ScrubQueue.Routine);
    }

    [Fact]
    public void Further_bad_blocks_begin_a_running_search_again_only_after_a_day()
    {
        Pin(1, 2, 3);
        Verify(1, Damage);
        ReportUnhealed(Damage);
        Verify(2);

        ReportUnhealed("block Y is missing");
        AssertQueue(ScrubQueue.Routine, 2);

        _peer.Pass(TimeSpan.FromDays(1));
        ReportUnhealed("block Y is missing");
        AssertQueue(ScrubQueue.Routine);
    }

    [Fact]
    public void The_oldest_check_goes_first_also_after_a_rewrite_of_its_record()
    {
        Pin(3, 2, 1);
        Verify(3);
        Pin(2);
        AssertQueue(ScrubQueue.Routine, 2, 1, 3);
        Assert.Equal(TimeSpan.FromMinutes(57), GetDelay(2, TimeSpan.FromHours(1)));
        Assert.Equal(TimeSpan.MaxValue, GetDelay(2, TimeSpan.Zero));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_pins_before_an_outage_and_those_that_span_it_are_urgent(bool ofPeer)
    {
        Pin(1);
        _peer.Pass(TimeSpan.FromMinutes(20));
        Verify(1);
        Pin(2, 3);
        _peer.Disconnect();
        _peer.Track(4);
        if (!ofPeer)
            _peer.Lose();
        _peer.Pass(TimeSpan.FromDays(2));
        if (ofPeer)
            _peer.Restart();
        else
            _peer.Return();
        _peer.Connect();
        _peer.Complete(4);
        _peer.Pass(TimeSpan.FromSeconds(1));
        Pin(5);
        _peer.QueueAllSelected();
        AssertQueue(ScrubQueue.Urgent, 4, 3, 2);
    }

    [Fact]
    public void A_record_of_the_second_of_a_start_is_not_taken_for_an_older_one()
    {
        _peer.Pass(TimeSpan.FromSeconds(1.5));
        _peer.Restart();
        _peer.Track(1, created: Start);
        _peer.Track(2, created: Start.AddSeconds(1));
        _peer.Complete(1);
        _peer.Complete(2);
        AssertQueue(ScrubQueue.Urgent, 1);
    }

    [Fact]
    public void A_size_comes_from_the_fetch_or_a_verification_and_ends_with_the_copy()
    {
        _peer.Track(1);
        _peer.Tracker.Scheduler.Progressed(_peer.RequestOf(1), _peer.Now, 100);
        _peer.Complete(1);
        Pin(2, 3);
        _peer.Tracker.Verified(CidOf(2), new Verification(_peer.Now, ""), _peer.Now, 300);
        _peer.Track(1, here: false);
        Assert.Equal((200, 100), (_peer.Index.Copies.MeanSize, _peer.Index.Copies.RetainedBytes));
        _peer.Confirm(_peer.RequestConfirmations());
        _peer.Complete(1);
        Assert.Equal((300, 0), (_peer.Index.Copies.MeanSize, _peer.Index.Copies.RetainedBytes));
    }

    private void Pin(params int[] numbers)
    {
        foreach (var number in numbers)
        {
            _peer.Track(number);
            _peer.Complete(number);
            _peer.Pass(TimeSpan.FromMinutes(1));
        }
    }

    private void Verify(int number, string damage = "") =>
        Assert.True(_peer.Tracker.Verified(CidOf(number), new Verification(_peer.Now, damage), _peer.Now));

    private void ReportUnhealed(string damage)
    {
        _peer.Pass(TimeSpan.FromSeconds(1));
        _peer.Tracker.Checks.OnUnhealed(damage, _peer.Now);
        _peer.QueueAllSelected();
    }

    private TimeSpan GetDelay(int number, TimeSpan interval) =>
        ScrubPosition.FromPin(_peer.View(number).Pin)!.Value.GetDelay(interval, _peer.Now);

    private void AssertQueue(ScrubQueue queue, params int[] numbers) =>
        Assert.Equal(numbers.Select(CidOf), _peer.Index.PageScrubQueue(new(queue), 100).Select(pin => pin.Cid));
}
