namespace Cluster.Simulation.Tests.Clusters;

public sealed class ShrinkerTests
{
    [Fact]
    public async Task Only_the_steps_that_cause_a_failure_are_left()
    {
        int[] causes = [3, 17, 38];

        var left = await Shrinker.ShrinkAsync([.. Enumerable.Range(1, 40)], steps => Task.FromResult(!causes.Except(steps).Any()));

        Assert.Equal(causes, left);
    }

    [Fact]
    public async Task A_failure_that_needs_every_step_costs_a_bounded_number_of_runs()
    {
        var runs = 0;

        var left = await Shrinker.ShrinkAsync([.. Enumerable.Range(1, 500)], _ => Task.FromResult(++runs < 0));

        Assert.Equal((500, Shrinker.MaxAttempts), (left.Length, runs));
    }
}
