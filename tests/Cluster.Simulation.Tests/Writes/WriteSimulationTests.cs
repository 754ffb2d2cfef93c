namespace Cluster.Simulation.Tests.Writes;

/// <summary>Invariant 3: after convergence, pins and options are those that the users' writes alone give.</summary>
public sealed class WriteSimulationTests
{
    [Fact]
    public void No_automatic_write_undoes_a_users_write() => Run(200, BrokenWriteRule.None);

    [Fact, Trait("Category", "Long")]
    public void No_automatic_write_undoes_a_users_write_for_many_seeds() => Run(10_000, BrokenWriteRule.None);

    [Theory]
    [InlineData(BrokenWriteRule.PlainPuts)]
    [InlineData(BrokenWriteRule.NoCorrections)]
    [InlineData(BrokenWriteRule.LosingAdditionsAreIgnored)]
    [InlineData(BrokenWriteRule.UnpinsCoverMergedNodesOnly)]
    [InlineData(BrokenWriteRule.NoExpectedRecord)]
    public void A_broken_rule_violates_the_invariant(BrokenWriteRule rule) => Assert.Throws<ViolationException>(() => Run(2000, rule));

    private static void Run(int seeds, BrokenWriteRule rule)
    {
        for (var seed = 1; seed <= seeds; seed++)
        {
            new WriteScenario(seed, rule).RunCrdt();
            new WriteScenario(seed, rule).RunRaft();
        }
    }
}
