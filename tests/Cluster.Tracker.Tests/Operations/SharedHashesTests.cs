using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Copies;
using Cluster.Tracker.Evidence;
using Cluster.Tracker.Operations;
using Ipld;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

public sealed class SharedHashesTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly OperationTrackerFixture _peer = new();

    public SharedHashesTests()
    {
        Checks.BeginLife("disk");
        _peer.Track(1);
        _peer.Complete(1);
        _peer.Pass(Hour);
    }

    private CopyChecks Checks => _peer.Tracker.Checks;

    private TrackedPin Row => _peer.View(1).Pin!;

    [Fact]
    public void A_routine_check_has_the_same_limit_after_a_restart_and_is_as_recent_as_its_oldest_block()
    {
        End(Begin());
        _peer.Pass(31 * Day);
        var first = Begin().Plan;
        Restart();
        var check = Begin();
        Assert.Equal((Start + Hour + (15 * Day), first.Terms.Copy), (check.Plan.Since, check.Plan.Terms.Copy));
        Assert.Equal(first.Since, check.Plan.Since);
        Assert.NotEqual(first.Terms.Life, check.Plan.Terms.Life);

        End(check, oldestAge: 2 * Day);

        Assert.Equal((_peer.Now - (2 * Day), Start), (Row.CheckedAt, Row.Since));
    }

    [Fact]
    public void Shared_hashes_make_a_new_copy_neither_older_nor_fit_for_a_release()
    {
        End(Begin(), oldestAge: 5 * Day);
        Assert.Equal((Start, Start, _peer.Now - (5 * Day)), (Row.Since, Row.CheckedAt, Row.Verification!.StartedAt));
        Assert.False(Confirms());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_scrub_by_a_user_takes_no_earlier_hash_even_from_a_running_check(bool isOfAll)
    {
        Checks.RequestCheck(CidOf(1));
        var running = Begin();
        _peer.Pass(Hour);
        var askedAt = _peer.Now;
        if (isOfAll)
            Checks.Shared.DemandAll(askedAt);
        else
            Checks.DemandCheck(CidOf(1), askedAt);
        End(running, oldestAge: Day);
        Assert.True(Row.IsCheckUrgent);

        Restart();
        var next = Begin();
        End(next);

        Assert.Equal((askedAt, false), (next.Plan.Since, Row.IsCheckUrgent));
    }

    [Fact]
    public void A_copy_keeps_its_number_through_healing_and_loses_it_with_its_pin()
    {
        _peer.Pass(31 * Day);
        var check = Begin();
        var number = check.Plan.Terms.Copy;
        End(check, damage: "a block is corrupt");
        _peer.Pass(Hour);
        var healing = Begin();
        End(healing);
        Assert.Equal((check.Plan.Since, CidOf(1)), (healing.Plan.Since, Checks.Shared.Find(number)?.Cid));

        _peer.Tracker.Observe(CidOf(1), IpfsPinStatus.Unpinned, _peer.Now, _peer.Now);
        Assert.Null(Checks.Shared.Find(number));
        _peer.Pass(Hour);
        _peer.Recover(1);
        _peer.Complete(1);
        Assert.NotEqual(number, Begin().Plan.Terms.Copy);
        Assert.Null(Checks.Shared.Find(number));
    }

    [Fact]
    public void A_removed_copy_is_held_in_its_grace_but_not_through_a_new_pin()
    {
        var peer = new OperationTrackerFixture(new() { UnpinGrace = Day });
        peer.Track(1);
        peer.Complete(1);
        var number = peer.Tracker.Checks.BeginCheck(CidOf(1), null, peer.Now)!.Value.Plan.Terms.Copy;
        peer.Pass(Hour);
        peer.Untrack(1);
        Assert.NotNull(peer.Tracker.Checks.Shared.Find(number));

        peer.Pass(Hour);
        peer.Track(1);
        peer.Complete(1);
        Assert.Null(peer.Tracker.Checks.Shared.Find(number));
    }

    [Fact]
    public void Damage_that_an_earlier_release_has_found_lets_no_hash_count()
    {
        End(Begin());
        _peer.Pass(Hour);
        _peer.Tracker.Verified(CidOf(1), new Verification(_peer.Now, "a block is corrupt"), _peer.Now);
        Assert.Equal(0, Begin().Plan.Terms.MaxAgeTicks);
    }

    [Fact]
    public void A_pin_whose_hash_takes_three_days_and_nights_is_released_and_drained()
    {
        var askedAt = _peer.Now;
        for (var days = 0; days < 3; days++)
        {
            Assert.False(Confirms());
            var terms = Begin(Ask()).Plan.Terms;
            Assert.Equal(((_peer.Now - askedAt).Ticks, true), (terms.MaxAgeBeforeRestartTicks, terms.ComparesFiles));
            _peer.Pass(Day);
            Restart();
        }

        End(Begin(Ask()), oldestAge: _peer.Now - askedAt);

        Assert.True(Confirms());
        Assert.True(Confirms(new(AfterReleaseDelay: true, _peer.Now - askedAt)));
        Assert.False(Confirms(new(AfterReleaseDelay: true, Waited: Day)));
        _peer.Pass(3 * Day);
        Assert.False(Confirms());
    }

    [Fact]
    public void A_release_with_a_quick_check_still_needs_a_hash_of_this_life_and_day()
    {
        End(Begin(Ask()));
        _peer.Pass(23 * Hour);
        End(Begin(Ask()), oldestAge: 23 * Hour);
        Assert.True(Confirms());
        _peer.Pass(2 * Hour);
        Assert.False(Confirms());
        End(Begin(), spansRestart: true);
        Assert.Equal((false, true), (Confirms(), Confirms(new(AfterReleaseDelay: false, TimeSpan.Zero))));
    }

    [Fact]
    public void A_release_takes_no_hash_from_before_the_copy_arrived()
    {
        Assert.Equal(Hour.Ticks, Begin(Ask()).Plan.Terms.MaxAgeTicks);
        _peer.Pass(Day);
        End(Begin(Ask()));
        _peer.Pass(3 * Day);
        Assert.Equal((12 * Hour).Ticks, Begin(Ask()).Plan.Terms.MaxAgeTicks);
    }

    [Fact]
    public void A_scrub_is_enough_for_a_stop_but_not_for_a_release_or_a_drain()
    {
        var stop = new StopTerms(AfterReleaseDelay: false, Hour);
        End(Begin());
        Assert.Equal((true, false, false), (Confirms(stop), Confirms(), Confirms(stop with { IsDrain = true })));
    }

    [Fact]
    public void A_drain_needs_the_blocks_seen_since_its_own_start()
    {
        var drain = new StopTerms(AfterReleaseDelay: false, TimeSpan.Zero) { IsDrain = true };
        End(Begin(Checks.Ask(CidOf(1), drain, _peer.Now)));
        _peer.Pass(Hour);
        End(Begin());
        Assert.Equal((true, false), (Confirms(drain with { Waited = Hour }), Confirms(drain)));
    }

    [Fact]
    public void Seen_blocks_count_for_two_minutes_and_longer_if_the_release_has_to_ask_again()
    {
        End(Begin(Ask()));
        _peer.Pass(TimeSpan.FromMinutes(1));
        Assert.True(Confirms());
        _peer.Pass(TimeSpan.FromMinutes(9));
        Assert.False(Confirms());

        End(Begin(Ask()));
        _peer.Pass(TimeSpan.FromMinutes(10));

        Assert.True(Confirms());
    }

    [Fact]
    public void A_new_move_needs_the_blocks_seen_again_but_its_second_write_does_not()
    {
        var entry = new PinsetEntry { Cid = CidOf(1), ShouldBePinnedHere = true, Created = Row.Created, Details = new byte[] { 1 } };
        End(Begin(Ask()));
        _peer.Tracker.Track(entry, _peer.Now);
        Assert.True(Confirms());

        _peer.Tracker.Track(entry with { Details = new byte[] { 2 }, IsMoving = true }, _peer.Now);

        Assert.Equal(CopyStatus.Unverified, _peer.Tracker.ConfirmCopy(CidOf(1), false, _peer.Now));
    }

    [Fact]
    public void The_table_is_filled_once_with_settled_copies_and_again_when_it_is_lost()
    {
        var folder = Cid.CreateV1(Multicodec.DagPb, CidOf(2).Multihash);
        _peer.Index.Replace(null, Row with { Cid = folder, Since = _peer.Now });
        Checks.Fills.SetTable(7);
        Assert.DoesNotContain(folder, TakeAll());
        _peer.Pass(Hour);
        Assert.Contains(folder, TakeAll());

        Restart();
        Assert.True(_peer.Index.TryGet(folder, out var row));
        Checks.Shared.OnChecked(row, row, Checks.Shared.Plan(row, null, _peer.Now), tableId: 7, _peer.Now);
        Assert.DoesNotContain(folder, TakeAll());
        Checks.Fills.SetTable(8);
        _peer.Index.Replace(row, row with { IsCheckUrgent = false });
        Assert.Contains(folder, TakeAll());

        List<Cid> TakeAll() => [.. Enumerable.Range(0, 3).Select(_ => Checks.Fills.Take(_peer.Now).Copy).OfType<Cid>()];
    }

    [Fact]
    public void The_progress_moves_within_a_pin_and_counts_versions_once()
    {
        var clock = new FakeTimeProvider();
        var progress = new ScrubProgress(clock);
        foreach (var bytes in new[] { 100, 300 })
        {
            clock.Advance(TimeSpan.FromSeconds(10));
            var check = new CheckProgress { Cid = CidOf(1).ToByteString(), CoveredBytes = bytes, ReadBytes = bytes };
            progress.Update(CidOf(1), new() { StoreBytes = 1100, Checks = { check } });
        }

        Assert.Equal(new(1100, 800, TimeSpan.FromSeconds(40)), progress.Describe(10_000, 10_000, _ => Row with { Size = 1000 }));
        Assert.Equal(new(1000, 700, TimeSpan.FromSeconds(35)), progress.Describe(1000, 1000, _ => Row with { Size = 1000 }));
    }

    private void Restart()
    {
        _peer.Restart();
        Checks.BeginLife("disk");
        _peer.QueueAllSelected();
        _peer.Pass(Hour);
    }

    private HashNeed? Ask() => Checks.Ask(CidOf(1), stop: null, _peer.Now);

    private (HashEvidence Hash, CheckPlan Plan, DateTimeOffset At) Begin(HashNeed? need = null)
    {
        var (_, hash, plan) = Checks.BeginCheck(CidOf(1), need, _peer.Now)!.Value;
        return (hash, plan, _peer.Now);
    }

    private void End(
        (HashEvidence Hash, CheckPlan Plan, DateTimeOffset At) check, TimeSpan oldestAge = default, string damage = "",
        bool spansRestart = false) =>
        Assert.True(Checks.Verified(check.Hash, new(check.At, damage), _peer.Now, 0, new(check.Plan, oldestAge, spansRestart)));

    private bool Confirms(StopTerms? terms = null) => _peer.Tracker.ConfirmCopy(CidOf(1), false, _peer.Now, terms) == CopyStatus.Confirmed;
}
