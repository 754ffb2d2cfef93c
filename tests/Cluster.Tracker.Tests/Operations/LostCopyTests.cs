using Cluster.Tracker.Copies;
using Cluster.Tracker.Evidence;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Services;
using Google.Protobuf;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

/// <summary>What a tracker tells other peers about copies that were lost, were healed or must outlast a stop.</summary>
public sealed class LostCopyTests
{
    private readonly OperationTrackerFixture _peer = new();

    [Fact]
    public void A_pin_from_before_the_start_may_be_lost_until_it_is_fetched()
    {
        _peer.Pass(TimeSpan.FromHours(1));
        _peer.Restart();
        _peer.Track(1, created: Start);
        _peer.Track(2);
        Assert.Equal((true, false), (MayBeLost(1), MayBeLost(2)));

        // Neither another restart nor a new write of the record changes what is known.
        _peer.Pass(TimeSpan.FromHours(1));
        _peer.Restart();
        _peer.Track(1);
        Assert.Equal((true, false), (MayBeLost(1), MayBeLost(2)));
        _peer.Complete(1);
        Assert.False(MayBeLost(1));
    }

    [Fact]
    public void A_renewed_shard_is_not_fetched_for_the_first_time()
    {
        _peer.Tracker.Track(Wanted(1, _peer.Now, kind: PinsetEntryType.Shard) with { IsRenewed = true }, _peer.Now);
        _peer.Track(2, kind: PinsetEntryType.Shard);
        Assert.Equal((true, false), (MayBeLost(1), MayBeLost(2)));
    }

    [Fact]
    public void A_copy_that_the_IPFS_daemon_has_lost_stays_lost_while_it_is_fetched_again()
    {
        _peer.Track(1);
        _peer.Complete(1);
        _peer.Tracker.Observe(CidOf(1), IpfsPinStatus.Unpinned, _peer.Now, _peer.Now);
        Assert.True(MayBeLost(1));
        _peer.Recover(1);
        Assert.Equal((TrackedPinState.Pinning, true), (_peer.State(1), MayBeLost(1)));
    }

    [Fact]
    public void A_copy_whose_record_is_written_again_before_its_loss_is_noticed_may_be_lost()
    {
        _peer.Track(1);
        _peer.Complete(1);
        _peer.Pass(TimeSpan.FromHours(1));
        _peer.Track(1);
        _peer.Track(2);
        var now = _peer.Now;
        var running = new RunningPin(1, 0, 0, _peer.Now);

        // A rename is no alarm, also long after a restart of the IPFS daemon.
        Assert.False(MayBeLost(1, running, ipfsUpSince: Start));
        Assert.False(MayBeLost(1, running, ipfsUpSince: now.AddMinutes(-30)));

        Assert.True(MayBeLost(1, ipfsUpSince: now.AddSeconds(-1)));
        Assert.True(MayBeLost(1, ipfsUpSince: now.AddMinutes(5)));
        Assert.True(MayBeLost(1, running with { Blocks = 1 }));
        Assert.True(MayBeLost(1, running with { ProgressAt = now.AddSeconds(-2) }));
        Assert.False(MayBeLost(2, running with { Blocks = 1 }, ipfsUpSince: now.AddMinutes(5)));
        _peer.Fail(1);
        _peer.Fail(2);
        Assert.Equal((true, false), (MayBeLost(1), MayBeLost(2)));
        _peer.Recover(1);
        _peer.Complete(1);
        Assert.False(MayBeLost(1, ipfsUpSince: now.AddSeconds(-1)));
    }

    [Fact]
    public void A_pin_may_be_lost_if_the_clocks_differ_too_much_to_tell_its_age()
    {
        _peer.Track(1, created: _peer.Now.AddMinutes(10));
        _peer.Track(2, created: _peer.Now.AddSeconds(30));
        Assert.Equal((true, false), (MayBeLost(1), MayBeLost(2)));
    }

    [Fact]
    public void A_loss_and_a_damage_are_noticed_after_the_clock_was_set_back()
    {
        _peer.Track(1);
        _peer.Track(2);
        _peer.Complete(1);
        _peer.Complete(2);
        _peer.Pass(TimeSpan.FromMinutes(-10));
        _peer.Tracker.Observe(CidOf(1), IpfsPinStatus.Unpinned, _peer.Now, _peer.Now);
        _peer.Tracker.Verified(CidOf(2), new Verification(_peer.Now, "corrupt"), _peer.Now);
        Assert.Equal((TrackedPinState.UnexpectedlyUnpinned, TrackedPinState.PinError), (_peer.State(1), _peer.State(2)));
    }

    [Fact]
    public void The_receiver_of_a_move_assumes_a_loss_also_after_the_former_holder_has_gone()
    {
        _peer.Tracker.Track(Wanted(1, _peer.Now) with { IsMoving = true }, _peer.Now);
        _peer.Track(1);
        Assert.True(MayBeLost(1));
        _peer.Complete(1);
        Assert.False(MayBeLost(1));
    }

    [Fact]
    public void Each_holder_without_a_copy_assumes_a_loss_when_a_write_drops_another()
    {
        _peer.Track(2);
        _peer.Track(3);
        _peer.Complete(3);
        _peer.Tracker.Track(Wanted(1, _peer.Now) with { DropsHolder = true }, _peer.Now);
        _peer.Tracker.Track(Wanted(2, _peer.Now) with { DropsHolder = true }, _peer.Now);
        _peer.Tracker.Track(Wanted(3, _peer.Now) with { DropsHolder = true }, _peer.Now);
        Assert.Equal((true, true, false), (MayBeLost(1), MayBeLost(2), MayBeLost(3)));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("there is no proof", true)]
    [InlineData("the proof is old", true)]
    [InlineData("the tracker restarts", true)]
    [InlineData("a holder was dropped before the proof", true)]
    [InlineData("the peer was catching up", true)]
    public void A_drain_raises_no_doubt_only_just_after_the_proof_that_there_was_no_copy(string doubt, bool expected)
    {
        if (doubt == "the peer was catching up")
            _peer.Tracker.Scheduler.PauseUnpins();
        var moving = Wanted(1, Start.AddDays(-1)) with { IsMoving = true };
        _peer.Tracker.Track(moving with { AddsHolder = true }, _peer.Now);
        _peer.Tracker.Track(moving with { DropsHolder = doubt == "a holder was dropped before the proof" }, _peer.Now);
        Assert.True(MayBeLost(1));
        _peer.Tracker.Doubts.AcceptProof(doubt == "there is no proof" ? [] : [CidOf(1)], _peer.Now);
        _peer.Pass(doubt == "the proof is old" ? LossDoubts.ProofLife : TimeSpan.Zero);
        if (doubt == "the tracker restarts")
            _peer.Restart();

        _peer.Tracker.Track(moving with { IsMoving = false, DropsHolder = true }, _peer.Now);

        Assert.Equal((expected, false), (MayBeLost(1), _peer.View(1).Pin!.Queueing.IsLateHolder));
    }

    [Theory]
    [InlineData("ab", "abc", false)]
    [InlineData("ab", "ac", true)]
    [InlineData("ab", "", true)]
    [InlineData("", "a", true)]
    public void A_holder_notices_a_dropped_one_also_if_the_change_does_not_say_so(string earlier, string present, bool expected)
    {
        foreach (var holders in (string[])[earlier, present])
        {
            var details = new Contracts.V1.PinInfo { Allocations = { holders.Select(peer => ByteString.CopyFromUtf8($"{peer}")) } };
            _peer.Tracker.Track(Wanted(1, _peer.Now) with { Details = details.ToByteArray(), IsMoving = holders == present }, _peer.Now);
        }

        Assert.Equal(expected, MayBeLost(1));
    }

    [Fact]
    public void A_stop_needs_a_recent_hash_but_not_one_after_each_restart()
    {
        var stop = new StopTerms(AfterReleaseDelay: false, TimeSpan.Zero);
        _peer.Track(1);
        _peer.Complete(1);
        Assert.Equal(CopyStatus.Unverified, Confirm(stop));
        _peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, string.Empty), _peer.Now);
        Assert.Equal((CopyStatus.Confirmed, CopyStatus.TooRecent), (Confirm(stop), Confirm(stop with { AfterReleaseDelay = true })));

        _peer.Pass(TimeSpan.FromHours(1));
        _peer.Tracker.Checks.BeginLife("kubo");
        Assert.Equal((CopyStatus.Confirmed, CopyStatus.Unverified), (Confirm(stop), Confirm(null)));
        _peer.Pass(_peer.Settings.VerificationTtl);
        var patient = stop with { Waited = TimeSpan.FromHours(2) };
        Assert.Equal((CopyStatus.Unverified, CopyStatus.Confirmed), (Confirm(stop), Confirm(patient)));
        _peer.Tracker.Checks.RequestCheck(CidOf(1));
        Assert.Equal(CopyStatus.Unverified, Confirm(patient));

        CopyStatus Confirm(StopTerms? terms) => _peer.Tracker.ConfirmCopy(CidOf(1), false, _peer.Now, terms);
    }

    [Fact]
    public void Healings_are_counted_from_the_start_of_a_scrub_and_listed_once()
    {
        var healings = new HealingHistory(new FakeTimeProvider());
        healings.TryRecord(CidOf(1), "rot", static () => true);
        healings.OnScrubStarted(null);
        healings.TryRecord(CidOf(2), "rot", static () => true);
        Assert.False(healings.TryRecord(CidOf(3), "rot", static () => false));
        healings.OnScrubStarted(CidOf(1));
        Assert.Equal((1UL, 0UL, 1UL), (healings.Count(null), healings.Count(CidOf(1)), healings.Count(CidOf(2))));
        var all = healings.ListAfter(0);
        Assert.Equal([all[1]], healings.ListAfter(all[0].Number));
    }

    private bool MayBeLost(int number, RunningPin? running = null, DateTimeOffset? ipfsUpSince = null) =>
        CopyReportMapper.ToMessage(_peer.View(number).Pin!, TimeSpan.Zero, _peer.Now, running, ipfsUpSince)!.MayBeLost;
}
