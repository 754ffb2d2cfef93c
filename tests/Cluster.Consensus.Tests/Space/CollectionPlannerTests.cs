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
        Assert.Equal(0, _planner.GetGraceBytes(space, hasJustCollected: true));
    }

    [Theory]
    [InlineData(900, 1000, 0, 0)]
    [InlineData(901, 1000, 0, 101)]
    [InlineData(1500, 1000, 0, 700)]
    [InlineData(600, 1000, 500, 100)]
    [InlineData(600, 0, 0, 0)]
    public void Space_is_short_below_a_tenth_or_when_a_pin_does_not_fit(long size, long max, long wanted, long excess)
    {
        var space = new RepoSpace(size, max, wanted);
        Assert.Equal((excess > 0, excess), (_planner.IsCollectionDue(space, Minute), space.Excess));
    }

    [Fact]
    public void No_grace_ends_before_garbage_has_been_collected_in_vain()
    {
        Assert.Equal(0, _planner.GetGraceBytes(Full, hasJustCollected: false));
        _planner.OnCollected(Full, Full with { Size = 500 }, Minute, Minute);
        Assert.Equal(0, _planner.GetGraceBytes(Full, hasJustCollected: false));

        _planner.OnCollected(Full, Full, Minute, Minute * 5);
        Assert.Equal(200, _planner.GetGraceBytes(Full, hasJustCollected: true));

        _planner.OnFailed(Minute, Minute * 60);
        Assert.Equal(0, _planner.GetGraceBytes(Full, hasJustCollected: false));
    }

    [Fact]
    public void More_grace_ends_only_after_the_next_collection_and_then_twice_as_much()
    {
        _planner.OnCollected(Full, Full, Minute, Minute);
        _planner.OnGraceEnded(Full, items: 2, bytes: 200, Minute);
        Assert.Equal(0, _planner.GetGraceBytes(Full, hasJustCollected: false));

        var unpinned = Full with { Unpins = 2 };
        Assert.True(_planner.IsCollectionDue(unpinned, Minute * 2));
        _planner.OnCollected(unpinned, unpinned, Minute, Minute * 3);
        Assert.Equal(400, _planner.GetGraceBytes(unpinned, hasJustCollected: true));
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
