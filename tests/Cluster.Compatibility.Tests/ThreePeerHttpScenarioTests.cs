namespace Cluster.Compatibility.Tests;

/// <summary>Replays the scenarios of three peers.</summary>
[Collection(MultiPeerCollection.Name)]
[Trait("Category", "Golden")]
[Trait("Category", "Slow")]
public sealed class ThreePeerHttpScenarioTests(ITestOutputHelper output)
{
    /// <summary>The scenario files.</summary>
    public static TheoryData<string> Scenarios => HttpScenarios.Of("rest3");

    [Theory]
    [MemberData(nameof(Scenarios))]
    [Trait("Category", "Long")]
    public Task Three_peers_answer_as_recorded(string scenario) => HttpScenarios.ReplayAsync("rest3", scenario, output);
}
