namespace Cluster.Simulation.Tests.Content;

/// <summary>
/// Invariant 1: no release leaves a pinned CID below its minimum, the lowest if records conflict, unless a confirmed copy failed meanwhile.
/// Invariant 2: an acknowledged add has its promised copies, safe from garbage collection.
/// </summary>
public sealed class ContentSimulationTests
{
    [Fact]
    public void Releases_and_adds_keep_the_minimum_of_copies()
    {
        HashSet<string> expected =
        [
            "blocks collected", "blocks rotten", "unsynced blocks lost", "copies released", "NotAllocated", "NotPinned", "TooRecent",
            "Unverified", "Damaged", "Confirmed", "Acknowledge", "Wait", "Substitute", "Fail",
        ];
        Assert.Superset(expected, Run(200, BrokenRule.None));
    }

    [Fact, Trait("Category", "Long")]
    public void Releases_and_adds_keep_the_minimum_of_copies_for_many_seeds() => Run(10_000, BrokenRule.None);

    [Theory]
    [InlineData(BrokenRule.ReleaseAtOnce, 1)]
    [InlineData(BrokenRule.RetainedCopiesConfirm, 1)]
    [InlineData(BrokenRule.NoVerification, 1)]
    [InlineData(BrokenRule.UploadsAreNotPinned, 2)]
    [InlineData(BrokenRule.OneCopyAcknowledges, 2)]
    public void A_broken_rule_violates_an_invariant(BrokenRule rule, int invariant) =>
        Assert.Contains($"invariant {invariant}:", Assert.Throws<ViolationException>(() => Run(10_000, rule)).Message);

    [Theory, Trait("Category", "Long")]
    [InlineData(BrokenRule.LateResponsesCount)]
    [InlineData(BrokenRule.NoReleaseDelay)]
    public void A_broken_rule_for_rare_races_violates_invariant_1(BrokenRule rule) => A_broken_rule_violates_an_invariant(rule, 1);

    /// <returns>The kinds of events that happened.</returns>
    private static HashSet<string> Run(int seeds, BrokenRule rule)
    {
        HashSet<string> events = [];
        for (var seed = 1; seed <= seeds; seed++)
        {
            var world = new ContentWorld(seed, rule);
            try
            {
                new ContentScenario(world).Run();
            }
            catch (ViolationException violation)
            {
                throw new ViolationException($"seed {seed}: {violation.Message}");
            }

            events.UnionWith(world.Tally.Keys);
        }

        return events;
    }
}
