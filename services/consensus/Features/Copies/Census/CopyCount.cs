namespace Cluster.Consensus.Census;

/// <summary>The counted copies of one pin. Peers that share an IPFS daemon have one copy.</summary>
/// <param name="Health">The resulting state.</param>
/// <param name="Good">Good copies, retained ones included.</param>
/// <param name="Needed">
/// The minimum; for replication factor -1, the number of members. With the minimum 1 it is the maximum of the pin's requests, as far as
/// there are peers for that.
/// </param>
/// <param name="GoodElsewhere">Copies that can be relied on if the peers in <see cref="CensusQuery.Leaving"/> go.</param>
/// <param name="IsOnLeaving">Whether a leaving peer is allocated or retains a copy.</param>
/// <param name="HasFault">Whether a copy is failed, damaged or absent, which a healthy pin above its minimum may have.</param>
public readonly record struct CopyCount(PinHealth Health, int Good, int Needed, int GoodElsewhere, bool IsOnLeaving, bool HasFault)
{
    /// <summary>Whether the pin has as many copies as it needs, and that is only one.</summary>
    public bool IsSingle => Good == 1 && Health is PinHealth.Healthy or PinHealth.Misplaced;

    /// <summary>Whether a leaving peer has or may have the content, and no other copy can be relied on.</summary>
    public bool LosesLastCopy { get; init; }

    /// <summary>Whether a leaving peer that is not allocated may retain a copy, because its report is missing or incomplete.</summary>
    public bool MayBeRetained { get; init; }

    /// <summary>Whether a pin on all peers has all copies of the members that are left, but not two on trusted ones.</summary>
    public bool LacksSecondCopy { get; init; }

    /// <summary>Whether a holder is known to break the placement rule of the pin.</summary>
    public bool BreaksRule { get; init; }

    /// <summary>Whether fewer peers are allocated than the minimum. Retained copies can hide that, and are never released then.</summary>
    public bool LacksAllocations { get; init; }

    /// <summary>Whether a repair has replaced a holder that was away, and an allocated peer has no good copy yet.</summary>
    public bool AwaitsReplacement { get; init; }

    /// <summary>Whether a repair has replaced holders, and the pin has fewer regions than its maximum and the cluster allow.</summary>
    public bool MayRegainRegion { get; init; }

    /// <summary>Whether no copy counts, but a trusted peer is pinning a spare one again whose pin it had lost.</summary>
    public bool AwaitsSpareCopy { get; init; }
}
