using Cluster.Hosting.Lifetime;

namespace Cluster.Hosting.Tests;

public sealed class TrimScheduleTests
{
    [Fact]
    public void Memory_is_returned_in_the_first_idle_interval_after_each_burst() =>
        Assert.Equal([3, 5], FindTrims(heapKiB: 0, [5000, 5000, 10, 5000, 10, 10]));

    [Fact]
    public void An_idle_process_that_keeps_allocating_returns_memory_once_a_minute() =>
        Assert.Equal([2, 14, 26], FindTrims(heapKiB: 0, [.. Enumerable.Repeat(500, 30)]));

    [Fact]
    public void A_process_that_allocates_next_to_nothing_is_left_alone() =>
        Assert.Empty(FindTrims(heapKiB: 0, [.. Enumerable.Repeat(5, 100)]));

    [Fact]
    public void A_burst_of_less_than_an_eighth_of_the_heap_is_not_worth_a_collection() =>
        Assert.Equal([4], FindTrims(heapKiB: 60_000, [5000, 10, 5000, 10]));

    /// <summary>Returns the numbers of the intervals that end in a trim, counted from 1.</summary>
    private static List<int> FindTrims(long heapKiB, int[] allocatedKiB)
    {
        var schedule = new TrimSchedule();
        var trims = new List<int>();
        for (var interval = 1; interval <= allocatedKiB.Length; interval++)
        {
            if (schedule.IsDue(1024L * allocatedKiB[..interval].Sum(), 1024 * heapKiB))
                trims.Add(interval);
        }

        return trims;
    }
}
