namespace Cluster.Simulation.Tests.Scrubbing;

/// <summary>
/// Invariant 4: healing deletes no block without a good source, and a crash leaves nothing unprotected.
/// Invariant 5: damage is reported within one scrub, after a power cut at once; an absent copy never counts.
/// </summary>
public sealed class ScrubSimulationTests
{
    [Fact]
    public async Task Damage_is_reported_and_healing_loses_nothing()
    {
        HashSet<string> expected =
        [
            "file replaced", "block removed", "block dropped", "garbage collected", "power cut", "crash", "healed", "not healed",
            "all healed",
        ];
        Assert.Superset(expected, await RunAsync(200, BrokenScrubRule.None));
    }

    [Fact, Trait("Category", "Long")]
    public Task Damage_is_reported_and_healing_loses_nothing_for_many_seeds() => RunAsync(10_000, BrokenScrubRule.None);

    [Theory]
    [InlineData(BrokenScrubRule.SourcesAreNotHashed, 4)]
    [InlineData(BrokenScrubRule.NoPlainVerifyFirst, 4)]
    [InlineData(BrokenScrubRule.NoProtection, 4)]
    [InlineData(BrokenScrubRule.NoAliases, 4)]
    [InlineData(BrokenScrubRule.JournalIsLost, 4)]
    [InlineData(BrokenScrubRule.RootsAreNotHashed, 5)]
    [InlineData(BrokenScrubRule.NoChecksAfterRestart, 5)]
    [InlineData(BrokenScrubRule.LostPinsCount, 5)]
    public async Task A_broken_rule_violates_an_invariant(BrokenScrubRule rule, int invariant) =>
        Assert.Contains($"invariant {invariant}:", (await Assert.ThrowsAsync<ViolationException>(() => RunAsync(200, rule))).Message);

    /// <returns>The kinds of events that happened.</returns>
    private static async Task<HashSet<string>> RunAsync(int seeds, BrokenScrubRule rule)
    {
        HashSet<string> events = [];
        for (var seed = 1; seed <= seeds; seed++)
            await new ScrubWorld(seed, rule, events).RunAsync();
        return events;
    }
}
