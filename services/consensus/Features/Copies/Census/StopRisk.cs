namespace Cluster.Consensus.Census;

/// <summary>The effect that the loss of some peers would have on one pin.</summary>
public enum StopRisk
{
    /// <summary>They have, or may have, the only copy that can be relied on.</summary>
    LastCopy,

    /// <summary>Another peer has a copy, but is still hashing or healing it.</summary>
    Verifying,

    /// <summary>Another peer has a copy that can be relied on.</summary>
    None,

    /// <summary>No other copy can be relied on, but they have none to lose either.</summary>
    NothingStored,
}
