namespace Cluster.Simulation.Tests.Content;

/// <summary>A rule that a run breaks on purpose, to show that the invariants notice it.</summary>
public enum BrokenRule
{
    None,
    ReleaseAtOnce,
    RetainedCopiesConfirm,
    LateResponsesCount,
    NoReleaseDelay,
    NoVerification,
    UploadsAreNotPinned,
    OneCopyAcknowledges,
}
