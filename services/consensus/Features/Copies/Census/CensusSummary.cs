using Ipld;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>The result of a census.</summary>
/// <param name="Pins">Number of pins for each state.</param>
/// <param name="LastCopies">Number of pins with <see cref="CopyCount.LosesLastCopy"/>.</param>
/// <param name="Peers">The members, and the other peers that pins are allocated to.</param>
public sealed record CensusSummary(IReadOnlyDictionary<PinHealth, long> Pins, long LastCopies, IReadOnlyList<PeerCensus> Peers)
{
    /// <summary>After a <see cref="StopCheck"/>, the number of last copies for which another copy is still being verified.</summary>
    public long Verifying { get; init; }

    /// <summary>After a <see cref="StopCheck"/>, the number of the other last copies for each cause.</summary>
    public IReadOnlyCollection<KeyValuePair<StopCause, long>> StopCauses { get; init; } = [];

    /// <summary>After a <see cref="StopCheck"/>, a number that grows while the peers that verify those copies make progress.</summary>
    public long HashedBytes { get; init; }

    /// <summary>The part of the pins on all peers that no volunteer has. Its bytes need <see cref="CensusQuery.SizesFrom"/>.</summary>
    public Contracts.Api.V1.VolunteerCoverage Coverage { get; init; } = new();

    /// <summary>The first of the pins that the bytes of <see cref="Coverage"/> lack, although a trusted peer lists a good copy.</summary>
    public IReadOnlyList<(Cid Cid, bool IsOnVolunteer)> Unsized { get; init; } = [];

    /// <summary>The number of pins with <see cref="CopyCount.BreaksRule"/>.</summary>
    public long BreakingRule { get; init; }

    /// <summary>The number of pins that are not healthy, and whose placement rule admits fewer peers than their minimum.</summary>
    public long LimitedByRule { get; init; }

    /// <summary>The number of pins that have several good copies, and all their holders on one machine.</summary>
    public long OnOneMachine { get; init; }

    /// <summary>The number of pins with two holders in one region, although a peer in a region without a holder could take one.</summary>
    public long InTooFewRegions { get; init; }

    /// <summary>
    /// The number of pins that ask for several copies and have one, while a member or a holder is missing. Their health does not show
    /// that, because the target of a pin on all peers shrinks with the survivors.
    /// </summary>
    public long DownToOneCopy { get; init; }

    /// <summary>Those of <see cref="DownToOneCopy"/> that are not degraded.</summary>
    public long DownToOneCopyAtMinimum { get; init; }

    /// <summary>The number of pins with <see cref="CopyCount.LacksSecondCopy"/>.</summary>
    public long LackingSecondCopy { get; init; }

    /// <summary>The number of pins with <see cref="CopyCount.IsSingle"/>.</summary>
    public long WithSingleCopy { get; init; }

    /// <summary>After the check of a stop, the reasons against it besides the last copies; null if there are none.</summary>
    public ClusterException? Refusal { get; init; }

    /// <summary>
    /// The peers that may have a copy and have not said which: known members, allocated and draining peers without a complete report.
    /// It is empty after a count that has ended with the holders (<see cref="CensusQuery.StartsWithHolders"/>).
    /// </summary>
    public IReadOnlyList<PeerId> Unheard { get; init; } = [];

    /// <summary>Whether records may be lost with the leaving peers, although followers have the content.</summary>
    public bool LosesPinset { get; init; }
}

/// <summary>The part of one peer in a census.</summary>
/// <param name="Peer">The peer.</param>
/// <param name="Presence">The kind of its report.</param>
/// <param name="Error">The reason why its copies do not count; empty if they do.</param>
/// <param name="Copies">Number of its copies for each state.</param>
public sealed record PeerCensus(PeerId Peer, PeerPresence Presence, string Error, IReadOnlyDictionary<CopyState, long> Copies);
