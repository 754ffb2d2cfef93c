using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

public sealed class RetentionTests
{
    private readonly OperationTrackerFixture _peer = new();

    public RetentionTests()
    {
        _peer.Track(1);
        _peer.Complete(1);
        _peer.Track(1, here: false);
    }

    [Fact]
    public void Neither_time_nor_a_restart_nor_recover_releases_a_copy()
    {
        _peer.Tick(TimeSpan.FromDays(400));
        _peer.Restart();
        Assert.False(_peer.Recover(1));
        Assert.Equal(TrackedPinState.Retained, _peer.State(1));
        Assert.Empty(_peer.Requests);
    }

    [Fact]
    public void Confirmations_release_a_copy()
    {
        _peer.Confirm(_peer.RequestConfirmations());
        Assert.IsType<StartUnpin>(Assert.Single(_peer.Requests).Value);
        _peer.Complete(1);
        Assert.Empty(_peer.Index.Rows);
    }

    [Fact]
    public void A_copy_that_an_upload_keeps_is_retained_until_it_is_confirmed_again()
    {
        _peer.Confirm(_peer.RequestConfirmations());
        Assert.Equal(SpareKind.Moved, Assert.IsType<StartUnpin>(Assert.Single(_peer.Requests).Value).Permit.Check.Kind);
        _peer.Complete(_peer.RequestOf(1), isPinned: true);
        Assert.Equal(TrackedPinState.Retained, _peer.State(1));
        Assert.Empty(_peer.Requests);
        _peer.Confirm(_peer.RequestConfirmations());
        _peer.Complete(1);
        Assert.Empty(_peer.Index.Rows);
    }

    [Theory]
    [InlineData(IpfsPinStatus.Direct, 0)]
    [InlineData(IpfsPinStatus.Recursive, -1)]
    public void A_direct_pin_that_becomes_recursive_elsewhere_is_retained_as_what_the_daemon_has(IpfsPinStatus found, int depth)
    {
        _peer.Track(2, depth: 0);
        _peer.Complete(2);
        _peer.Track(2, here: false);
        _peer.Complete(_peer.RequestOf(2), found);
        var row = _peer.Tracker.View(OperationTrackerFixture.CidOf(2)).Pin!;
        Assert.Equal((TrackedPinState.Retained, depth), (row.State, row.MaxDepth));
    }

    [Fact]
    public void An_offered_copy_of_an_update_is_retained_although_it_had_a_row()
    {
        _peer.Update(3, 2, here: false);
        _peer.Complete(2);
        Assert.Equal(TrackedPinState.Remote, _peer.State(2));

        _peer.Tracker.NoteOffered(CidOf(2), _peer.Now);
        _peer.Take();
        _peer.Complete(_peer.RequestOf(2), isPinned: true);

        Assert.Equal(TrackedPinState.Retained, _peer.State(2));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_recursive_pin_keeps_its_row_beside_direct_ones_on_other_peers_until_it_is_unpinned(bool isLookedUp)
    {
        if (isLookedUp)
        {
            _peer.Confirm(_peer.RequestConfirmations());
            _peer.Complete(1);
        }

        _peer.Track(1, here: false, depth: 0);
        if (isLookedUp)
            _peer.Complete(_peer.RequestOf(1), isPinned: true);
        _peer.Confirm(_peer.RequestConfirmations());
        Assert.True(Assert.IsType<StartUnpin>(Assert.Single(_peer.Requests).Value).DirectOnly);
        _peer.Complete(1);

        var row = Assert.Single(_peer.Index.Rows);
        Assert.True(row.KeepsRecursivePin);
        Assert.Contains("until you unpin it", _peer.Tracker.Deletions.Explain(row, []).Detail);
        _peer.Untrack(1);
        Assert.False(Assert.IsType<StartUnpin>(Assert.Single(_peer.Requests).Value).DirectOnly);
    }

    [Fact]
    public void An_unpin_releases_a_copy()
    {
        _peer.Untrack(1);
        Assert.Equal(SpareKind.Removed, Assert.IsType<StartUnpin>(Assert.Single(_peer.Requests).Value).Permit.Check.Kind);
    }

    [Theory]
    [InlineData(true, TrackedPinState.Retained)]
    [InlineData(false, TrackedPinState.Unpinned)]
    public void Each_write_of_a_remote_record_checks_the_IPFS_daemon(bool isPinned, TrackedPinState expected)
    {
        _peer.Track(2, here: false);
        _peer.Complete(2);
        _peer.Track(2, here: false);
        _peer.Complete(Assert.IsType<StartCheck>(Assert.Single(_peer.Requests).Value).Id, isPinned);
        Assert.Equal(expected, _peer.State(2));
        Assert.Empty(_peer.Requests);
    }

    [Theory]
    [InlineData("write", false)]
    [InlineData("write", true)]
    [InlineData("restart", false)]
    [InlineData("restart", true)]
    [InlineData("minute", false)]
    [InlineData("minute", true)]
    public void Confirmations_become_void(string cause, bool isReleaseQueued)
    {
        _peer.Disconnect();
        var requested = _peer.RequestConfirmations();
        Assert.Equal([CidOf(1)], requested.Select(check => check.Cid));
        if (isReleaseQueued)
            _peer.Confirm(requested);
        if (cause == "write")
            _peer.Track(1, here: false);
        else if (cause == "restart")
            _peer.Restart();
        else
            _peer.Pass(TimeSpan.FromMinutes(1));
        _peer.Confirm(requested);
        _peer.Connect();
        Assert.Empty(_peer.Requests.Values.OfType<StartUnpin>());
    }

    [Fact]
    public void A_failed_release_needs_new_confirmations()
    {
        _peer.Confirm(_peer.RequestConfirmations());
        _peer.Fail(1);
        Assert.Empty(_peer.RequestConfirmations());
        _peer.Tick(_peer.Settings.PinRecoverInterval);
        Assert.Empty(_peer.Requests);
        Assert.Equal([CidOf(1)], _peer.RequestConfirmations().Select(check => check.Cid));
    }

    [Fact]
    public void A_copy_is_confirmed_when_it_is_allocated_pinned_old_enough_and_verified()
    {
        Assert.Equal(CopyStatus.NotAllocated, Confirm());
        _peer.Track(1);
        Assert.Equal(CopyStatus.NotPinned, Confirm());
        _peer.Complete(1);
        Assert.Equal(CopyStatus.TooRecent, Confirm());
        _peer.Pass(_peer.Settings.ReleaseDelay);
        Assert.Equal(CopyStatus.Unverified, Confirm());
        _peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, "a block is missing"), _peer.Now);
        Assert.Equal(CopyStatus.Damaged, Confirm());
        _peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, string.Empty), _peer.Now);
        _peer.Pass(TimeSpan.FromMinutes(1));
        Assert.Equal(CopyStatus.Confirmed, Confirm());
        _peer.Pass(TimeSpan.FromHours(1));
        Assert.Equal(CopyStatus.Unverified, Confirm());
    }

    [Theory]
    [InlineData(0, 2, CopyStatus.Confirmed)]
    [InlineData(1, 2, CopyStatus.NotPinned)]
    [InlineData(0, 1, CopyStatus.NotPinned)]
    public void A_copy_stays_confirmed_after_a_move_but_not_after_a_users_write(int secondsLater, byte details, CopyStatus expected)
    {
        var entry = new PinsetEntry { Cid = CidOf(1), ShouldBePinnedHere = true, Created = _peer.Now, Details = new byte[] { 1 } };
        _peer.Tracker.Track(entry, _peer.Now);
        _peer.Take();
        _peer.Complete(1);
        _peer.Pass(_peer.Settings.ReleaseDelay);
        _peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, string.Empty), _peer.Now);
        _peer.Tracker.Track(entry with { Created = entry.Created.AddSeconds(secondsLater), Details = new[] { details } }, _peer.Now);
        Assert.Equal(expected, Confirm());
        Assert.Equal([details], _peer.Tracker.View(CidOf(1)).Pin!.Details.ToArray());
    }

    [Fact]
    public void A_direct_pin_does_not_confirm_a_recursive_one()
    {
        _peer.Track(1, depth: 0);
        _peer.Complete(1);
        Assert.Equal(CopyStatus.NotPinned, Confirm());
    }

    [Fact]
    public void A_peer_that_retains_content_shortens_the_backoff_of_its_search()
    {
        _peer.Track(1);
        for (var i = 0; i < 8; i++)
        {
            _peer.Recover(1);
            _peer.Fail(1, kind: RequestFailureKind.NoProgress);
        }

        _peer.Tick(_peer.Settings.PinRecoverInterval);
        Assert.Equal(TrackedPinState.PinError, _peer.State(1));
        Confirm();
        Assert.Equal(TrackedPinState.Pinning, _peer.State(1));
    }

    private CopyStatus Confirm() => _peer.Tracker.ConfirmCopy(CidOf(1), false, _peer.Now);
}
