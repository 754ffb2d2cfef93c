using Cluster.Contracts.Api.V1;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using Ipld;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

public sealed class DeletionTests
{
    private static readonly Round Complete = new([], HasMajority: true);
    private static readonly Findings Unlisted = new(new Dictionary<Cid, PinsetEntry>()) { Round = Complete };

    private OperationTrackerFixture _peer = CreateHolder(new());

    private DeletionChecks Checks => _peer.Tracker.Deletions;

    private bool IsDeleting => _peer.Requests.Values.OfType<StartUnpin>().Any();

    [Fact]
    public void The_rule_keeps_a_copy_of_which_it_knows_nothing() =>
        Assert.All(Enum.GetValues<SpareKind>(), kind => Assert.NotNull(DeletionRule.FindObstacle(new(kind))));

    [Theory]
    [InlineData(23, true, false, false)]
    [InlineData(24, true, false, true)]
    [InlineData(0, true, true, true)]
    [InlineData(99, false, true, false)]
    public void A_majority_is_enough_only_after_a_day_or_a_purge(int silentHours, bool hasMajority, bool isPurged, bool deletes)
    {
        _peer.Untrack(1);
        if (isPurged)
            _peer.Tracker.Marks.Purge(CidOf(1));
        Conclude(Begin(), Unlisted with { Round = new([new("three", TimeSpan.FromHours(silentHours))], hasMajority) });
        Assert.Equal(deletes ? TrackedPinState.Unpinning : TrackedPinState.Deferred, _peer.State(1));
        Assert.Equal(deletes ? new(SpareReason.Checking) : new Obstacle(SpareReason.Member, "three"), Explain());
    }

    [Fact]
    public void Neither_a_purge_nor_a_full_disk_deletes_an_unsettled_upload()
    {
        _peer.Untrack(1);
        _peer.Tracker.Marks.Purge(CidOf(1));
        var unsettled = new Dictionary<Cid, Obstacle> { [CidOf(1)] = Obstacle.OfUpload("two", isLost: false) };
        Conclude(Begin(), Unlisted with { Unsettled = unsettled, IsDiskFull = true });
        Assert.False(IsDeleting);
        Assert.Equal(new Obstacle(SpareReason.Upload, "two"), Assert.Single(Checks.ListWaiting(_peer.Now)).Obstacle);
    }

    [Fact]
    public void A_record_that_comes_and_goes_during_a_check_voids_it()
    {
        _peer.Disconnect();
        _peer.Untrack(1);
        var outdated = Begin();
        _peer.Track(1);
        _peer.Untrack(1);
        _peer.Connect();
        Conclude(outdated, Unlisted);
        Assert.False(IsDeleting);
        Conclude(Begin(), Unlisted);
        Assert.True(IsDeleting);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_update_that_arrives_after_the_unpin_keeps_the_old_version(bool isAfterCheck)
    {
        _peer.Disconnect();
        _peer.Untrack(1);
        var checks = Begin();
        if (isAfterCheck)
            Conclude(checks, Unlisted);
        _peer.Update(1, 2);
        Conclude(checks, Unlisted);
        _peer.Connect();
        Assert.False(IsDeleting);
        Assert.Equal(SpareReason.Update, Explain().Reason);
    }

    [Theory]
    [InlineData(false, TrackedPinState.Pinning)]
    [InlineData(true, TrackedPinState.UnpinQueued)]
    public void A_wrong_mark_deletes_nothing_even_if_the_rule_is_broken(bool isBroken, TrackedPinState expected)
    {
        _peer = CreateHolder(isBroken ? new() { DeletionRule = _ => null } : new());
        _peer.Untrack(1);
        Conclude(Begin(), Unlisted with { Records = new Dictionary<Cid, PinsetEntry> { [CidOf(1)] = Wanted(1) } });
        Assert.False(IsDeleting);
        Assert.Equal(expected, _peer.State(1));
    }

    [Theory]
    [InlineData(SpareKind.Removed)]
    [InlineData(SpareKind.Moved)]
    [InlineData(SpareKind.Narrowed)]
    public void Only_running_time_ends_a_minimum_retention(SpareKind kind)
    {
        _peer = CreateHolder(new() { MinRetention = TimeSpan.FromDays(30) });
        _peer.Round = Complete;
        if (kind == SpareKind.Removed)
            _peer.Untrack(1);
        else
            _peer.Track(1, here: kind == SpareKind.Narrowed, depth: kind == SpareKind.Narrowed ? 0 : -1);
        Assert.False(_peer.Tracker.Marks.Reclaim(CidOf(1)));
        _peer.Tracker.Marks.Purge(CidOf(1));
        _peer.Tick(TimeSpan.FromDays(400));
        _peer.Confirm(_peer.RequestConfirmations());
        Assert.False(IsDeleting);

        _peer.Index.SpareTime = _peer.Settings.MinRetention;
        _peer.Confirm(_peer.RequestConfirmations());
        Assert.True(IsDeleting);
    }

    [Fact]
    public void A_wrong_mark_before_a_removal_does_not_shorten_the_minimum_retention()
    {
        _peer = CreateHolder(new() { MinRetention = TimeSpan.FromDays(30) });
        _peer.Tracker.Marks.MarkRemoved(_peer.View(1).Pin, CidOf(1), _peer.Now, skipsGrace: true);
        _peer.Index.SpareTime = _peer.Settings.MinRetention;
        _peer.Untrack(1);
        Conclude(Begin(), Unlisted);
        Assert.False(IsDeleting);
        Assert.Equal(SpareReason.Retention, Explain().Reason);
    }

    [Fact]
    public void A_moved_copy_whose_pin_is_lost_does_not_count_but_keeps_its_row_until_others_confirm()
    {
        _peer.Track(1, here: false);
        _peer.Tracker.Observe(CidOf(1), IpfsPinStatus.Unpinned, _peer.Now, _peer.Now);
        _peer.Track(1, here: false);
        _peer.Complete(1);
        Assert.True(_peer.View(1).Pin is { Spare: SpareKind.Moved, HasCopy: false });
        _peer.Confirm(_peer.RequestConfirmations());
        _peer.Complete(1);
        Assert.Empty(_peer.Index.Rows);
    }

    [Fact]
    public void A_root_that_becomes_sharded_stays_while_it_is_listed()
    {
        _peer.Round = Complete;
        _peer.Track(1, kind: PinsetEntryType.Meta);
        _peer.Complete(_peer.RequestOf(1), isPinned: true);
        _peer.Tick(TimeSpan.FromDays(1));
        Assert.Empty(_peer.Requests);
        _peer.Untrack(1);
        Assert.True(IsDeleting);
    }

    [Fact]
    public void A_direct_pin_that_overtakes_the_unpin_of_a_recursive_one_narrows_it()
    {
        _peer.Untrack(1);
        _peer.Track(1, depth: 0);
        _peer.Complete(1);
        Assert.Equal(SpareKind.Narrowed, _peer.View(1).Pin!.Spare);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_direct_pin_interrupts_a_recursive_fetch_and_leaves_its_blocks_to_the_rule(bool fetchSucceeds)
    {
        _peer.Track(2);
        var fetch = _peer.RequestOf(2);
        _peer.Track(2, depth: 0);
        Assert.Contains(fetch, _peer.Cancelled);
        if (fetchSucceeds)
            _peer.Complete(fetch);
        else
            _peer.Fail(fetch, "cancelled");

        Assert.Equal(0, ((StartPin)_peer.Requests[_peer.RequestOf(2)]).Pin.MaxDepth);
        _peer.Complete(2);
        Assert.Equal(SpareKind.Narrowed, _peer.View(2).Pin!.Spare);
    }

    [Theory]
    [InlineData(true, TrackedPinState.InGrace)]
    [InlineData(false, TrackedPinState.Unpinned)]
    public void A_copy_without_a_row_gets_its_grace_too(bool isPinned, TrackedPinState expected)
    {
        _peer = CreateHolder(new() { UnpinGrace = TimeSpan.FromHours(1) });
        _peer.Untrack(2, wasRemote: true);
        _peer.Complete(_peer.RequestOf(2), isPinned);
        Assert.Equal(expected, _peer.State(2));
    }

    [Fact]
    public void The_pin_of_an_upload_goes_only_if_it_is_unlisted_or_confirmed_elsewhere()
    {
        PinsetEntry[] listed = [Wanted(2), Wanted(3, here: false), Wanted(4, here: false), Wanted(5, kind: PinsetEntryType.Meta)];
        var records = listed.ToDictionary(record => record.Cid);
        var findings = Unlisted with { Records = records, Confirmations = new Dictionary<Cid, string?> { [CidOf(4)] = null } };
        var uploads = Enumerable.Range(1, 6).ToDictionary(CidOf, _ => TimeSpan.Zero);
        _peer.Untrack(1);
        Assert.Equal([CidOf(4), CidOf(6)], Checks.JudgeUploads(uploads, records, findings, _peer.Now));
        findings = findings with { Round = new([new("two", default)], true) };
        Assert.Equal([CidOf(4)], Checks.JudgeUploads(uploads, records, findings, _peer.Now));
    }

    [Fact]
    public void The_pin_of_an_upload_is_reported_for_as_long_as_the_rule_keeps_it()
    {
        var (uploads, start) = (Enumerable.Range(2, 3).ToDictionary(CidOf, _ => TimeSpan.Zero), _peer.Now);
        var silent = Unlisted with { Round = new([new("two", default)], true) };
        Checks.JudgeUploads(uploads, Unlisted.Records, silent, start);

        // The connector has stopped asking about the third one, and the fourth has got a record.
        uploads.Remove(CidOf(3));
        Checks.JudgeUploads(uploads, Unlisted.Records, silent, start.AddSeconds(50));
        _peer.Tracker.Track(Wanted(4), _peer.Now);
        Assert.Equal([new SpareCopy(CidOf(2), start, 0, new(SpareReason.Member, "two"))], Checks.Uploads.List(start.AddSeconds(70)));

        Checks.JudgeUploads(uploads, Unlisted.Records, Unlisted, start.AddSeconds(70));
        Assert.Empty(Checks.Uploads.List(start.AddSeconds(70)));
    }

    private static OperationTrackerFixture CreateHolder(TrackerOptions options)
    {
        var peer = new OperationTrackerFixture(options) { Round = null };
        peer.Track(1);
        peer.Complete(1);
        return peer;
    }

    private IReadOnlyList<DeletionCheck> Begin() => Checks.Begin(Checks.Removals, _peer.Now);

    private Obstacle Explain() => Checks.Explain(_peer.View(1).Pin!, []);

    private void Conclude(IReadOnlyList<DeletionCheck> checks, Findings findings)
    {
        Checks.Conclude(checks, findings, _peer.Now);
        _peer.Take();
    }
}
