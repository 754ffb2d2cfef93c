using Cluster.Pinset;
using Cluster.Simulation.Tests.Content;
using Cluster.Storage;

namespace Cluster.Simulation.Tests.Undo;

/// <summary>Invariant 10: within <c>unpin_grace</c>, a restore returns record and bytes.</summary>
public sealed class UndoSimulationTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("undo-simulation-");

    [Fact]
    public void A_restore_within_the_grace_returns_record_and_bytes() => Run(200, BrokenUndoRule.None);

    [Fact, Trait("Category", "Long")]
    public void A_restore_within_the_grace_returns_record_and_bytes_for_many_seeds() => Run(10_000, BrokenUndoRule.None);

    [Theory]
    [InlineData(BrokenUndoRule.NoGrace)]
    [InlineData(BrokenUndoRule.HalfTheGrace)]
    [InlineData(BrokenUndoRule.RestartEndsGrace)]
    [InlineData(BrokenUndoRule.HistoryShorterThanGrace)]
    [InlineData(BrokenUndoRule.RestoreAllocatesAnew)]
    public void A_broken_rule_violates_the_invariant(BrokenUndoRule rule) =>
        Assert.Contains("invariant 10:", Assert.Throws<ViolationException>(() => Run(200, rule)).Message);

    public void Dispose() => _folder.Delete(recursive: true);

    /// <summary>Runs all seeds on one database. Each has CIDs of its own.</summary>
    private void Run(int seeds, BrokenUndoRule rule)
    {
        using var database = Database.Open(Path.Combine(_folder.FullName, "state"), new DatabaseOptions { Format = PinStore.Format });
        var timeProvider = new WorldTimeProvider();
        var ttl = UndoScenario.Grace / (rule == BrokenUndoRule.HistoryShorterThanGrace ? 2 : 1);
        var store = PinStore.Open(database, new PinStoreOptions { HistoryTtl = ttl, TimeProvider = timeProvider });
        for (var seed = 1; seed <= seeds; seed++)
        {
            timeProvider.World = new ContentWorld(seed, BrokenRule.None);
            new UndoScenario(store, timeProvider.World, seed, rule).Run();
        }
    }

    private sealed class WorldTimeProvider : TimeProvider
    {
        public ContentWorld? World { get; set; }

        public override DateTimeOffset GetUtcNow() => World!.Now;
    }
}
