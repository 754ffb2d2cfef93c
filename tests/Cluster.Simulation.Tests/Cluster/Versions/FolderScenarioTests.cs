namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Runs seeds of the <see cref="FolderScenario"/>.</summary>
public sealed class FolderScenarioTests
{
    [Fact, Trait("Category", "Slow")]
    public Task Every_acknowledged_change_of_a_folder_is_in_a_head() => CheckAsync(first: 1, count: 8);

    [Fact, Trait("Category", "Long")]
    public Task Every_acknowledged_change_of_a_folder_is_in_a_head_in_many_runs() => CheckAsync(first: 9, count: 100);

    private static async Task CheckAsync(int first, int count)
    {
        var (exitCode, lines) = await ClusterSimulationTests.RunProgramAsync("folders", $"{first}", $"{count}");
        Assert.True(exitCode == 0, string.Join('\n', lines));
        string[] kinds =
        [
            "folder changes", "resumable uploads", "breaks of resumable uploads", "merges", "partitions", "absent peers",
            "expiries of versions", "restores of backups",
        ];
        Assert.All(kinds, kind => Assert.Contains(lines, Counts(kind)));

        static Predicate<string> Counts(string kind) => line => line.StartsWith($"counted {kind}: ", StringComparison.Ordinal);
    }
}
