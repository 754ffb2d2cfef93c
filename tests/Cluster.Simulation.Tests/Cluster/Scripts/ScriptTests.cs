namespace Cluster.Simulation.Tests.Clusters;

public sealed class ScriptTests
{
    // One process runs all scripts, because its start takes longer than they do.
    [Fact]
    public async Task The_histories_that_once_broke_a_promise_keep_it()
    {
        var (exitCode, lines) = await ClusterSimulationTests.RunProgramAsync("scripts");
        Assert.True(exitCode == 0, string.Join('\n', lines));
        Assert.All(Enum.GetValues<Script>(), script => Assert.Contains($"{script}: passed", lines));
    }

    [Fact]
    public async Task A_disk_that_inherits_the_hashes_of_its_stand_in_fails_its_script()
    {
        var (_, lines) = await ClusterSimulationTests.RunProgramAsync("scripts", $"{BrokenFeature.DisksInheritHashes}");
        Assert.Contains(lines, line => line.StartsWith($"{Script.DamagedDiskReturns}: ") && line.Contains("the returning disk counts"));
    }
}
