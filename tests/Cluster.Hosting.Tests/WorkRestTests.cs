using Cluster.Hosting.Workers;

namespace Cluster.Hosting.Tests;

public sealed class WorkRestTests
{
    [Theory]
    [InlineData(0, 2)]
    [InlineData(1, 10)]
    [InlineData(7, 60)]
    public void A_rest_follows_its_work_between_its_limits(int workSeconds, int restSeconds)
    {
        var rest = new WorkRest(10) { Min = TimeSpan.FromSeconds(2), Max = TimeSpan.FromMinutes(1) };

        Assert.Equal(TimeSpan.FromSeconds(restSeconds), rest.After(TimeSpan.FromSeconds(workSeconds)));
    }

    [Fact]
    public void Work_during_which_the_machine_was_suspended_for_days_costs_a_rest_of_an_hour() =>
        Assert.Equal(TimeSpan.FromHours(1), new WorkRest(100).After(TimeSpan.FromDays(3)));
}
