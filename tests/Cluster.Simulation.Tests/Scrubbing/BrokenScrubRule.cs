namespace Cluster.Simulation.Tests.Scrubbing;

/// <summary>A rule of scrubbing that is broken on purpose, to show that the invariants notice it.</summary>
public enum BrokenScrubRule
{
    None,
    SourcesAreNotHashed,
    NoPlainVerifyFirst,
    NoProtection,
    NoAliases,
    JournalIsLost,
    RootsAreNotHashed,
    NoChecksAfterRestart,
    LostPinsCount,
}
