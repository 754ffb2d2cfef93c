namespace Cluster.Simulation.Tests.History;

[Trait("Category", "Slow")]
public sealed class HistorySimulationTests
{
    [Fact]
    public void Replicas_that_delete_history_equal_those_that_keep_it() => Run(200, BrokenHistoryRule.None);

    [Fact, Trait("Category", "Long")]
    public void Replicas_that_delete_history_equal_those_that_keep_it_for_many_seeds() => Run(10_000, BrokenHistoryRule.None);

    [Theory]
    [InlineData(BrokenHistoryRule.RestoredReplicasKeepTheirWriter)]
    [InlineData(BrokenHistoryRule.StatesLackTheSeenSet)]
    [InlineData(BrokenHistoryRule.StatesLackAPage)]
    [InlineData(BrokenHistoryRule.UnchangedKeysAreNotResolved)]
    public void A_broken_rule_is_noticed(BrokenHistoryRule rule) => Assert.Throws<ViolationException>(() => Run(2000, rule));

    private static void Run(int seeds, BrokenHistoryRule rule)
    {
        for (var seed = 1; seed <= seeds; seed++)
            new HistoryScenario(seed, rule).Run();
    }
}
