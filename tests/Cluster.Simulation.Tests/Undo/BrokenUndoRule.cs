namespace Cluster.Simulation.Tests.Undo;

/// <summary>A rule that a run breaks on purpose, to show that the invariant notices it.</summary>
public enum BrokenUndoRule
{
    None,
    NoGrace,
    HalfTheGrace,
    RestartEndsGrace,
    HistoryShorterThanGrace,
    RestoreAllocatesAnew,
}
