namespace Cluster.Simulation.Tests.History;

/// <summary>Faults that the simulation must notice.</summary>
public enum BrokenHistoryRule
{
    None,
    RestoredReplicasKeepTheirWriter,
    StatesLackTheSeenSet,
    StatesLackAPage,
    UnchangedKeysAreNotResolved,
}
