namespace Cluster.Simulation.Tests.Writes;

/// <summary>A rule for automatic writes that a scenario leaves out on purpose.</summary>
public enum BrokenWriteRule
{
    None,
    PlainPuts,
    NoCorrections,
    LosingAdditionsAreIgnored,
    UnpinsCoverMergedNodesOnly,
    NoExpectedRecord,
}
