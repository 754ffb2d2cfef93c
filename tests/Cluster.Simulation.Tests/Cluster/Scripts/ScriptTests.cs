namespace Cluster.Simulation.Tests.Clusters;

public sealed class ScriptTests
{
    // One process runs all scripts, because its start takes longer than they do.
    [Fact, Trait("Category", "Slow")]
    public async Task The_histories_that_once_broke_a_promise_keep_it()
    {
        var (exitCode, lines) = await ClusterSimulationTests.RunProgramAsync("scripts");
        Assert.True(exitCode == 0, string.Join('\n', lines));
        Assert.All(Enum.GetValues<Script>(), script => Assert.Contains($"{script}: passed", lines));
    }

    [Theory, Trait("Category", "Slow")]
    [InlineData(Script.NewIdentityFindsOldBlocks, BrokenFeature.CollectsOldBlocks, "check 31", "the last whole copy")]
    [InlineData(Script.DamagedDiskReturns, BrokenFeature.DisksInheritHashes, "the script has not ended", "the returning disk counts")]
    [InlineData(Script.RecordsAreRestored, BrokenFeature.DisksInheritHashes, "check 31", "the last whole copy")]
    [InlineData(Script.BlocksAreRestored, BrokenFeature.DisksInheritHashes, "the script has not ended", "the restored disk counts")]
    [InlineData(Script.UploadOvertakesUnpin, BrokenFeature.UploadsVoidNothing, "check 21", "no copy is left")]
    [InlineData(Script.VolunteerHasLastCopies, BrokenFeature.BelievesPings, "check 28", "which no trusted peer has")]
    [InlineData(Script.PinOutgrowsBudget, BrokenFeature.MakesRoomInVain, "check 28", "fits beside it")]
    [InlineData(Script.CrowdHasShortBacklog, BrokenFeature.KeepsNoReserve, "check 36", "beside the crowd")]
    [InlineData(Script.OlderHolderReboots, BrokenFeature.DropsOlderHolders, "the script has not ended", "unpinned the last copy")]
    [InlineData(Script.DeltaHasRuledBase, BrokenFeature.DeltasDropRules, "check 25", "the rule of its base")]
    [InlineData(Script.RestoreSpreadsRuledPin, BrokenFeature.RestoresSkipRules, "check 25", "which its rule forbids")]
    [InlineData(Script.UserUnpinsNeededBase, BrokenFeature.DeltasForgetBase, "check 16", "still needs")]
    [InlineData(Script.AdministratorUnpinsNeededBase, BrokenFeature.DeltasForgetBase, "check 16", "still needs")]
    public async Task A_broken_feature_fails_a_check_in_its_script(Script script, BrokenFeature feature, string check, string text)
    {
        var (_, lines) = await ClusterSimulationTests.RunProgramAsync("script", $"{script}", $"{feature}");
        Assert.Contains(lines, line => line.StartsWith($"{script}: {check}:") && line.Contains(text));
    }
}
