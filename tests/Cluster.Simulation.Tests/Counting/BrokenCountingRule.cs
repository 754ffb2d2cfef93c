namespace Cluster.Simulation.Tests.Counting;

/// <summary>A rule of the census that a run breaks on purpose.</summary>
public enum BrokenCountingRule
{
    None,
    DeadDaemonsCount,
    LaggingPeersCount,
    CutReportsCount,
    NewAllocationsCount,
    NoComparison,
}
