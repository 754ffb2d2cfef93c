namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Runs the <see cref="DeltaScenario"/>.</summary>
public sealed class DeltaSimulationTests
{
    private const string UsualSeeds = "25";

    [Fact]
    public async Task Deltas_get_their_copies_and_their_charge_whatever_happens_between_steps()
    {
        var lines = await RunAsync("1", UsualSeeds);

        string[] kinds = ["deltas", "pieces", "uploads continued", "bases dropped", "publications", "drains", "partitions", "kills"];
        Assert.All(kinds, kind => Assert.Contains(lines, line => line.StartsWith($"counted {kind}:")));
    }

    [Fact]
    public async Task A_commit_that_does_not_keep_the_base_fails_within_the_usual_seeds()
    {
        var (_, lines) = await ClusterSimulationTests.RunProgramAsync("deltas", "1", UsualSeeds, $"{BrokenFeature.DeltasForgetBase}");

        Assert.Contains(lines, line => line.StartsWith("seed ") && line.Contains("check 16"));
    }

    [Fact, Trait("Category", "Long")]
    public Task Deltas_keep_their_promises_for_many_seeds() =>
        RunAsync(Environment.GetEnvironmentVariable("SIMULATION_FIRST_SEED") is { Length: > 0 } first ? first : "1", "400");

    private static async Task<string[]> RunAsync(string first, string count)
    {
        var (exitCode, lines) = await ClusterSimulationTests.RunProgramAsync("deltas", first, count);
        Assert.True(exitCode == 0, string.Join('\n', lines.Where(line => !line.StartsWith("ran ")).Take(150)));
        return lines;
    }
}
