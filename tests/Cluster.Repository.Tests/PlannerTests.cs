using System.Text.RegularExpressions;

namespace Cluster.Repository.Tests;

/// <summary>One planner decides what a write keeps, and one codec spells its marks, so that features cannot drift apart.</summary>
public sealed partial class PlannerTests
{
    private const string Service = "services/consensus/";
    private const string Planner = Service + "Features/Pinning/";

    [Fact]
    public void No_feature_builds_a_plan_of_its_own_or_changes_a_planned_operation()
    {
        var features = ListSources(Service + "Features").Concat(ListSources(Service + "Host")).Where(static path => !IsPlanner(path));
        Assert.Empty(Find(features, Patch()));
    }

    [Theory]
    [InlineData("return write with { Operations = [StateOperation.Put(claim)] };")]
    [InlineData("write = write with\n{\n    Charge = charge,\n    Operations = others,\n};")]
    [InlineData("var claim = write.Operations.Single().Pin!;")]
    [InlineData("write.Operations[0] = other;")]
    [InlineData("batch.Add(scope, new PlannedWrite(pin, operations), null);")]
    [InlineData("var write = pins.Owned.PlanPin(owner, pin, size);")]
    [InlineData("var write = pins.Requests.Plan(request, pin, existing, null);")]
    public void A_patch_of_a_plan_is_found(string code) => Assert.Matches(Patch(), code);

    [Fact]
    public void Only_the_codec_knows_the_key_of_the_marks()
    {
        var sources = ((string[])["libs", "services", "cli"]).SelectMany(ListSources);
        Assert.Equal(["MarkCodec.cs", "RequestedContent.cs"], Find(sources, MarkKey()).Select(Path.GetFileName).Order());
    }

    private static bool IsPlanner(string path) => path.StartsWith(Planner, StringComparison.Ordinal)
        && Path.GetFileName(path).Split('.')[0] is var type
        && (type is "PlannedWrite" or "PinOperations" || type.EndsWith("Planner", StringComparison.Ordinal));

    private static IEnumerable<string> ListSources(string folder) =>
        RepositoryFiles.In(folder).Where(static path => path.EndsWith(".cs", StringComparison.Ordinal));

    private static IEnumerable<string> Find(IEnumerable<string> paths, Regex pattern) =>
        paths.Where(path => pattern.IsMatch(RepositoryFiles.Read(path)));

    [GeneratedRegex(
        @"\bwith\s*\{[^}]*\bOperations\s*=|\.Operations(\[|\.(Single|First|Last|Select|Where)\b)|\bnew PlannedWrite\("
        + @"|\.Owned\.Plan(Pin|Hidden)\(|\.Requests\.Plan\(|\.Plan(Claim|Strengthening)\(")]
    private static partial Regex Patch();

    [GeneratedRegex(@"RequestedContent\.Key\b|""pinning-service""")]
    private static partial Regex MarkKey();
}
