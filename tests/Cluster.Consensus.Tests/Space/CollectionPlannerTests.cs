using Cluster.Consensus.Space;

namespace Cluster.Consensus.Tests.Space;

public sealed class CollectionPlannerTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly RepoSpace Full = new(Size: 1000, Max: 1000);

    private readonly CollectionPlanner _planner = new(Day);

    [Fact]
    public void With_enough_room_garbage_is_collected_once_an_interval_and_only_after_unpins()
    {
        var space = new RepoSpace(500, 1000, Unpins: 3);
        Assert.Equal((false, true), (_planner.IsCollectionDue(space, Day - Minute), _planner.IsCollectionDue(space, Day)));
        _planner.OnCollected(space, space, Minute, Day);

        Assert.False(_planner.IsCollectionDue(space with { Size = 800 }, Day * 9));
        Assert.True(_planner.IsCollectionDue(space with { Unpins = 4 }, Day * 2));
        Assert.False(_planner.MayEndGrace(space, hasJustCollected: true));
    }

    [Theory]
    [InlineData(900, 1000, 0, 0)]
    [InlineData(901, 1000, 0, 101)]
    [InlineData(1500, 1000, 0, 700)]
    [InlineData(600, 1000, 500, 100)]
    [InlineData(600, 0, 0, 0)]
    public void Space_is_short_below_a_tenth_or_when_a_pin_does_not_fit(long size, long max, long wanted, long excess)
    {
        var space = new RepoSpace(size, max) { WaitingPins = [new(default, wanted)] };
        Assert.Equal((excess > 0, excess), (_planner.IsCollectionDue(space, Minute), GraceRule.GetBytesToFree(space, removedBytes: size)));
    }

    [Theory]
    [InlineData(500, 40, new long[] { 800 }, 0)]
    [InlineData(500, 299, new long[] { 800 }, 0)]
    [InlineData(500, 300, new long[] { 800 }, 300)]
    [InlineData(500, 200, new long[] { 550, 800 }, 50)]
    [InlineData(500, 200, new long[] { 300, 300, 300 }, 100)]
    [InlineData(950, 40, new long[0], 0)]
    [InlineData(950, 40, new long[] { 70 }, 20)]
    [InlineData(950, 70, new long[0], 70)]
    [InlineData(1000, 40, new long[0], 10)]
    [InlineData(1050, 40, new long[0], 0)]
    public void Graces_end_only_for_a_goal_that_they_reach(long size, long removed, long[] waiting, long expected)
    {
        var space = new RepoSpace(size, 1000) { WaitingPins = [.. waiting.Select(static bytes => new WaitingPin(default, bytes))] };
        Assert.Equal(expected, GraceRule.GetBytesToFree(space, removed));
    }

    [Theory]
    [InlineData(true, 1000, 59, true)]
    [InlineData(true, 1000, 60, false)]
    [InlineData(true, 950, 1, false)]
    [InlineData(false, 1000, 1, false)]
    public void A_database_gets_an_hour_to_return_the_space_of_a_deletion(bool isDatabase, long size, int minutes, bool waits)
    {
        var space = Full with { NeedsCompaction = isDatabase };
        _planner.OnGraceEnded(space, items: 1, bytes: 80, TimeSpan.Zero);

        Assert.Equal(waits, _planner.AwaitsCompaction(space with { Size = size }, Minute * minutes));
        Assert.Equal(isDatabase ? 200 : 400, _planner.PlanGraceRound(space, removedBytes: 900));
    }

    [Fact]
    public void Unpins_shorten_the_rest_after_a_futile_collection_unless_they_keep_freeing_nothing()
    {
        var (now, rests) = (TimeSpan.Zero, new List<int>());
        for (var unpins = 0; unpins < 7; unpins++)
        {
            _planner.OnCollected(Full with { Unpins = unpins }, Full, Minute, now);
            var later = Full with { Unpins = unpins + 1 };
            rests.Add(Enumerable.Range(0, 30).First(rest => _planner.IsCollectionDue(later, now + (Minute * rest))));
            now += Minute * rests[^1];
        }

        Assert.Equal([1, 2, 4, 8, 16, 20, 20], rests);
    }

    [Fact]
    public void A_fetch_that_may_not_fit_ends_no_grace_until_its_blocks_are_collected()
    {
        var fetching = Full with { HasDoubtfulFetch = true };
        _planner.OnCollected(fetching, Full, Minute, Minute);
        Assert.False(_planner.MayEndGrace(Full, hasJustCollected: true));
        Assert.True(_planner.NeedsCollection(Full, Minute));

        _planner.OnCollected(Full, Full, Minute, Minute * 2);
        Assert.Equal((false, true), (_planner.MayEndGrace(fetching, true), _planner.MayEndGrace(Full, true)));
    }

    [Fact]
    public void The_blocks_of_a_rejected_upload_are_collected_without_the_long_rest()
    {
        var waiting = Full with { HasWaitingUploads = true };
        _planner.OnCollected(waiting, waiting, Minute, Minute);

        Assert.True(_planner.IsCollectionDue(Full with { Unpins = 1 }, Minute * 2));
    }

    [Fact]
    public void A_waiting_upload_cuts_the_long_rest_after_a_futile_collection_short()
    {
        _planner.OnCollected(Full with { Size = 950 }, Full with { Size = 950 }, Minute, Minute);
        var waiting = Full with { HasWaitingUploads = true };

        Assert.Equal((false, true), (_planner.IsCollectionDue(Full, Minute * 2), _planner.IsCollectionDue(waiting, Minute * 2)));
        Assert.False(_planner.AreUploadsStuck(waiting));
    }

    [Fact]
    public void No_grace_ends_before_garbage_has_been_collected_in_vain()
    {
        Assert.False(_planner.MayEndGrace(Full, hasJustCollected: false));
        _planner.OnCollected(Full, Full with { Size = 500 }, Minute, Minute);
        Assert.False(_planner.MayEndGrace(Full, hasJustCollected: false));

        _planner.OnCollected(Full, Full, Minute, Minute * 5);
        Assert.True(_planner.MayEndGrace(Full, hasJustCollected: true));
        Assert.Equal(200, _planner.PlanGraceRound(Full, removedBytes: 1000));

        _planner.OnFailed(Minute, Minute * 60);
        Assert.False(_planner.MayEndGrace(Full, hasJustCollected: false));
    }

    [Fact]
    public void The_rest_after_a_long_failure_ends_with_the_interval()
    {
        _planner.OnFailed(Day / 2, Day);

        Assert.Equal((false, true), (_planner.IsCollectionDue(Full, (Day * 2) - Minute), _planner.IsCollectionDue(Full, Day * 2)));
    }

    [Fact]
    public void More_grace_ends_only_after_the_next_collection_and_then_twice_as_much()
    {
        _planner.OnCollected(Full, Full, Minute, Minute);
        _planner.OnGraceEnded(Full, items: 2, bytes: 200, Minute);
        Assert.False(_planner.MayEndGrace(Full, hasJustCollected: false));

        var unpinned = Full with { Unpins = 2 };
        Assert.True(_planner.IsCollectionDue(unpinned, Minute * 2));
        _planner.OnCollected(unpinned, unpinned, Minute, Minute * 3);
        Assert.Equal(400, _planner.PlanGraceRound(unpinned, removedBytes: 800));
    }

    [Fact]
    public void A_peer_that_is_full_of_wanted_content_rarely_collects()
    {
        _planner.OnCollected(Full, Full, Minute, Minute);
        Assert.False(_planner.IsCollectionDue(Full, Day));

        var unpinned = Full with { Unpins = 1 };
        _planner.OnGraceEnded(Full, items: 1, bytes: 1, Minute);
        Assert.Equal((false, true), (_planner.IsCollectionDue(unpinned, Minute * 20), _planner.IsCollectionDue(unpinned, Minute * 21)));
    }
}
