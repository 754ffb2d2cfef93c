namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Runs seeds of the <see cref="RegionScenario"/>.</summary>
public sealed class RegionScenarioTests
{
    [Fact, Trait("Category", "Slow")]
    public Task Each_pin_gets_its_regions_back_without_a_command() => CheckAsync(first: 1, count: 8);

    [Fact, Trait("Category", "Long")]
    public Task Each_pin_gets_its_regions_back_without_a_command_in_many_runs() => CheckAsync(first: 9, count: 40);

    private static async Task CheckAsync(int first, int count)
    {
        var (exitCode, lines) = await ClusterSimulationTests.RunProgramAsync("regions", $"{first}", $"{count}");
        Assert.True(exitCode == 0, string.Join('\n', lines));
        Assert.Equal(count, lines.Count(line => line.EndsWith(": passed", StringComparison.Ordinal)));
    }
}
