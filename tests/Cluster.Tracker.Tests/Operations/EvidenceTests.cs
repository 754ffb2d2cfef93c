using Cluster.Tracker.Evidence;
using Cluster.Tracker.Operations;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

public sealed class EvidenceTests
{
    private static readonly StopTerms Stop = new(AfterReleaseDelay: false, TimeSpan.Zero);
    private static readonly StopTerms Drain = Stop with { IsDrain = true };
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Month = TimeSpan.FromDays(30);

    private readonly OperationTrackerFixture _peer = new();

    public EvidenceTests() => Checks.BeginLife("disk");

    private CopyChecks Checks => _peer.Tracker.Checks;

    private TrackedPin Row => _peer.View(1).Pin!;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_hash_of_an_earlier_life_serves_a_stop_but_no_release_or_drain(bool restartsTracker)
    {
        PinAndHash();
        Assert.Equal((true, true, true), Confirm());
        if (restartsTracker)
            _peer.Restart();
        Checks.BeginLife("disk");
        _peer.QueueAllSelected();
        _peer.Pass(Hour);
        Assert.Equal((false, false, true), Confirm());
        Assert.False(Checks.IsInherited(Row));
    }

    [Fact]
    public void A_pin_that_was_queued_when_a_disk_returned_counts_only_after_a_hash()
    {
        Checks.BeginLife("stand-in");
        _peer.Track(1);
        Checks.BeginLife("disk");
        _peer.QueueAllSelected();
        _peer.Pass(Hour);
        _peer.Complete(1);
        _peer.Pass(Hour);
        Assert.True(Checks.IsInherited(Row));

        Hash();
        _peer.Pass(Hour);
        Assert.Equal((false, false), (Checks.IsInherited(Row), _peer.Index.Store.IsUnchecked));
    }

    [Fact]
    public void A_returning_disk_inherits_nothing_even_if_the_tracker_restarts_at_once()
    {
        Checks.BeginLife("stand-in");
        _peer.QueueAllSelected();
        PinAndHash();
        Checks.BeginLife("disk");
        _peer.Restart();
        Checks.BeginLife("disk");
        _peer.Pass(Hour);
        Assert.Equal((true, (false, false, false)), (Checks.IsInherited(Row), Confirm()));
        _peer.QueueAllSelected();
        _peer.Pass(Hour);
        Assert.Equal((true, (false, false, false)), (Checks.IsInherited(Row), Confirm()));
        Assert.Null(Row.Verification);

        Hash();
        _peer.Pass(TimeSpan.FromSeconds(1));
        Assert.Equal((false, (true, true, true)), (_peer.Index.Store.IsUnchecked, Confirm()));
    }

    [Fact]
    public void A_pin_that_is_written_again_during_a_scrub_does_not_make_the_first_store_an_exchanged_one()
    {
        Pin();
        Assert.True(Checks.RequestCheck(CidOf(1)));
        Pin();
        Assert.Equal((true, false), (Row.IsCheckUrgent, Checks.IsInherited(Row)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Damage_stays_known_if_the_pin_is_removed_and_restored_during_its_hash(int stepsDuringHash)
    {
        Action[] steps = [() => _peer.Untrack(1), () => _peer.Track(1), () => _peer.Complete(1)];
        Pin();
        _peer.Round = null;
        var endHash = BeginHashOfDamage();

        Array.ForEach(steps[..stepsDuringHash], step => step());
        Assert.True(endHash());
        Array.ForEach(steps[stepsDuringHash..], step => step());

        Assert.True(Row is { State: TrackedPinState.PinError, IsDamaged: true, IsCheckUrgent: true }, $"{Row}");
    }

    [Theory]
    [InlineData("hash")]
    [InlineData("fetch")]
    [InlineData("restart")]
    public void Damage_from_before_a_later_hash_fetch_or_restart_is_dropped(string later)
    {
        Pin();
        var endHash = BeginHashOfDamage();
        if (later == "fetch")
            _peer.Tracker.Observe(CidOf(1), IpfsPinStatus.Unpinned, _peer.Now, _peer.Now);
        Pin();
        if (later == "hash")
            Hash();
        if (later == "restart")
            Checks.BeginLife("disk");

        Assert.False(endHash());
        Assert.Equal(TrackedPinState.Pinned, Row.State);
    }

    [Fact]
    public void A_hash_that_spans_a_restart_of_the_IPFS_daemon_is_dropped()
    {
        Pin();
        var hash = Checks.Life.BeginHash(Row);
        Checks.BeginLife("disk");
        Assert.False(Checks.Verified(hash, new Verification(_peer.Now, string.Empty), _peer.Now));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_check_that_is_dated_in_the_future_counts_as_never(bool restarts)
    {
        _peer.StepClock(Month);
        PinAndHash();
        _peer.StepClock(-Month);
        if (restarts)
            _peer.Restart();
        _peer.QueueAllSelected();
        Assert.True(Row is { IsCheckUrgent: true, Verification: null });
        Assert.Equal(_peer.Now, _peer.Index.Copies.LastCheck);

        _peer.Pass(_peer.Settings.ReleaseDelay);
        Hash();
        Assert.Equal((true, true, true), Confirm());
    }

    [Fact]
    public void A_clock_that_is_set_back_does_not_prolong_a_hash()
    {
        PinAndHash();
        _peer.Pass(_peer.Settings.VerificationTtl);
        _peer.StepClock(-12 * Hour);
        _peer.QueueAllSelected();
        _peer.Pass(Hour);
        Assert.Equal((false, false, false), Confirm());
    }

    [Fact]
    public void A_clock_that_jumps_ahead_neither_ends_the_release_delay_nor_a_hash()
    {
        _peer.Pass(Hour);
        Pin();
        Hash();
        _peer.StepClock(Month);
        Assert.False(Confirm().Release);
        _peer.Pass(_peer.Settings.ReleaseDelay);
        Assert.True(Confirm().Release);
    }

    [Fact]
    public void An_upload_relies_only_on_a_hash_of_its_own_run_and_life_unless_it_trusts_its_base()
    {
        PinAndHash();
        _peer.Pass(Hour);
        var runStart = Checks.Life.Monotonic;
        Assert.Equal((false, true), CountsAsSource(runStart));
        Hash();
        Assert.Equal((true, true), CountsAsSource(runStart));
        Checks.BeginLife("disk");
        Assert.Equal((false, true), CountsAsSource(runStart));
        _peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, "a block is corrupt"), _peer.Now);
        Assert.Equal((false, false), CountsAsSource(runStart));
    }

    [Fact]
    public void A_delta_inherits_the_age_of_its_base_and_confirms_nothing()
    {
        Pin();
        var runStart = Checks.Life.Monotonic;
        Assert.Equal((false, false), CountsAsSource(runStart));

        Assert.True(Checks.VerifiedBeyondSources(Checks.Life.BeginHash(Row), _peer.Now - Month + (2 * Hour)));
        _peer.Pass(Hour);
        Assert.Equal((false, true), CountsAsSource(runStart));
        Assert.Equal((false, false, false), Confirm());
        _peer.Pass(Hour);
        Assert.Equal((false, false), CountsAsSource(runStart));
    }

    [Fact]
    public void The_pin_of_an_announced_piece_counts_for_no_other_run_and_confirms_nothing()
    {
        var piece = Checks.Announce(CidOf(1), _peer.Now)!;
        var runStart = Checks.Life.Monotonic;
        Assert.False(Checks.WasHashedByPin(piece));
        Pin();
        _peer.Pass(Hour);

        Assert.True(Checks.WasHashedByPin(piece));
        Assert.Null(Checks.Announce(CidOf(1), _peer.Now));
        Assert.Equal((false, false), CountsAsSource(runStart));
        Assert.Equal((false, false, false), Confirm());
    }

    [Theory]
    [InlineData("restart")]
    [InlineData("scrub")]
    [InlineData("damage")]
    public void The_pin_of_an_announced_piece_stops_counting_in_any_doubt(string doubt)
    {
        var piece = Checks.Announce(CidOf(1), _peer.Now)!;
        Pin();
        Assert.True(Checks.WasHashedByPin(piece));
        if (doubt == "restart")
            Checks.BeginLife("disk");
        else if (doubt == "scrub")
            Checks.RequestCheck(CidOf(1));
        else
            _peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, "a block is corrupt"), _peer.Now);
        Assert.False(Checks.WasHashedByPin(piece));
    }

    private (bool ByDefault, bool IfTrusted) CountsAsSource(TimeSpan runStart) => (
        Checks.FindSourceHash(CidOf(1), runStart, acceptsEarlier: false, _peer.Now) is not null,
        Checks.FindSourceHash(CidOf(1), runStart, acceptsEarlier: true, _peer.Now) is not null);

    private Func<bool> BeginHashOfDamage()
    {
        var row = Row;
        var hash = Checks.Life.BeginHash(Row);
        var damage = new Verification(_peer.Now, "a block is corrupt");
        _peer.Pass(Hour);
        return () => Checks.KeepDamage(row, hash, damage, _peer.Now);
    }

    private void Pin()
    {
        _peer.Track(1);
        _peer.Complete(1);
    }

    private void Hash() => Assert.True(_peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, string.Empty), _peer.Now));

    /// <summary>Makes a copy that is too old to be checked after every restart.</summary>
    private void PinAndHash()
    {
        Pin();
        _peer.Pass(Hour);
        Hash();
    }

    private (bool Release, bool Drain, bool Stop) Confirm() => (Confirms(null), Confirms(Drain), Confirms(Stop));

    private bool Confirms(StopTerms? terms) => _peer.Tracker.ConfirmCopy(CidOf(1), false, _peer.Now, terms) == CopyStatus.Confirmed;
}
