namespace Cluster.Simulation.Tests.Counting;

/// <summary>Invariant 5, second part: an absent copy never counts.</summary>
public sealed class CountingSimulationTests
{
    [Fact]
    public void An_absent_copy_never_counts()
    {
        HashSet<string> expected =
            ["Healthy", "Misplaced", "Degraded", "Unavailable", "Pending", "Good", "Retained", "Waiting", "Failed", "Absent", "Unknown"];
        Assert.Superset(expected, Run(200, BrokenCountingRule.None));
    }

    [Fact, Trait("Category", "Long")]
    public void An_absent_copy_never_counts_for_many_seeds() => Run(10_000, BrokenCountingRule.None);

    [Theory]
    [InlineData(BrokenCountingRule.DeadDaemonsCount)]
    [InlineData(BrokenCountingRule.LaggingPeersCount)]
    [InlineData(BrokenCountingRule.CutReportsCount)]
    [InlineData(BrokenCountingRule.NewAllocationsCount)]
    [InlineData(BrokenCountingRule.NoComparison)]
    public void A_broken_rule_counts_an_absent_copy(BrokenCountingRule rule) =>
        Assert.Contains("invariant 5:", Assert.Throws<ViolationException>(() => Run(200, rule)).Message);

    private static HashSet<string> Run(int seeds, BrokenCountingRule rule) =>
        [.. Enumerable.Range(1, seeds).SelectMany(seed => new CountingScenario(seed, rule).Run())];
}
