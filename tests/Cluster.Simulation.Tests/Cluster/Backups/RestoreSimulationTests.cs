namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Runs the <see cref="RestoreScenario"/>.</summary>
public sealed class RestoreSimulationTests
{
    [Fact]
    public async Task Restores_on_both_sides_of_a_partition_bring_each_claim_back_once()
    {
        var (exitCode, lines) = await ClusterSimulationTests.RunProgramAsync("restore", "5");

        Assert.True(exitCode == 0, string.Join('\n', lines));
    }
}
