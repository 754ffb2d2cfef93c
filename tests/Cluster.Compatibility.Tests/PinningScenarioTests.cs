namespace Cluster.Compatibility.Tests;

/// <summary>Every recorded HTTP transcript of the Pinning Service API; <see cref="PinningScenario"/> names what differs on purpose.</summary>
[Collection(MultiPeerCollection.Name)]
[Trait("Category", "Golden")]
[Trait("Category", "Slow")]
public sealed class PinningScenarioTests(ITestOutputHelper output)
{
    /// <summary>The scenario files.</summary>
    public static TheoryData<string> Scenarios => HttpScenarios.Of("pinning");

    [Theory]
    [MemberData(nameof(Scenarios))]
    public Task The_pinning_service_answers_as_recorded(string scenario) => HttpScenarios.ReplayAsync("pinning", scenario, output);
}
