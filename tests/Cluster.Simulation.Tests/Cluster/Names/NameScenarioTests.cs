namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Runs seeds of the <see cref="NameScenario"/>. Those with even numbers run in Raft mode.</summary>
public sealed class NameScenarioTests
{
    private const int UsualSeeds = 12;

    [Fact]
    public Task Every_name_reads_its_bytes_in_both_modes() => RunAsync(first: 1, count: 2);

    [Fact, Trait("Category", "Slow")]
    public async Task Every_name_reads_its_bytes_for_the_usual_seeds()
    {
        var lines = await RunAsync(first: 3, count: UsualSeeds - 2);
        string[] kinds =
        [
            "adds", "pins by CID", "updates", "unpins", "refused unpins", "restores", "restores of backups", "folder changes",
            "added versions", "rollbacks", "merges", "versions beyond a limit", "elections",
        ];
        Assert.All(kinds, kind => Assert.Contains(lines, line => line.StartsWith($"counted {kind}: ", StringComparison.Ordinal)));
    }

    [Fact, Trait("Category", "Long")]
    public Task Every_name_reads_its_bytes_in_many_runs() => RunAsync(first: UsualSeeds + 1, count: 200);

    [Theory, Trait("Category", "Slow")]
    [InlineData(BrokenFeature.UploadsWeakenPins, "check 41")]
    [InlineData(BrokenFeature.UnpinsTakeAllNames, "check 41")]
    public async Task A_broken_rule_harms_a_name_within_the_usual_seeds(BrokenFeature feature, string check)
    {
        var (_, lines) = await ClusterSimulationTests.RunProgramAsync("names", "1", $"{UsualSeeds}", $"{feature}", $"until={check}:");
        Assert.Contains(lines, line => line.StartsWith("seed ", StringComparison.Ordinal) && line.Contains($": {check}:"));
    }

    private static async Task<string[]> RunAsync(int first, int count)
    {
        var (exitCode, lines) = await ClusterSimulationTests.RunProgramAsync("names", $"{first}", $"{count}");
        Assert.True(exitCode == 0, string.Join('\n', lines));
        return lines;
    }
}
