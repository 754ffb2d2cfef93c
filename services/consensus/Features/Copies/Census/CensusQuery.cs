using Ipld;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>The scope of a census.</summary>
public sealed record CensusQuery
{
    /// <summary>Only these pins, at most 256; null for all. Their good copies come with size and time of the last check.</summary>
    public IReadOnlyList<Cid>? Cids { get; init; }

    /// <summary>
    /// Whether only the peers that <see cref="Cids"/> are allocated to are asked at first. If all their copies are good, the census ends
    /// there, and so misses copies that other peers retain. Otherwise it asks all peers.
    /// </summary>
    public bool StartsWithHolders { get; init; }

    /// <summary>The peer that also lists its good copies, with their sizes, if the cluster has volunteers.</summary>
    public PeerId? SizesFrom { get; init; }

    /// <summary>Only pins after this CID.</summary>
    public Cid After { get; init; }

    /// <summary>Peers that are about to stop or leave; see <see cref="CopyCount.GoodElsewhere"/>.</summary>
    public IReadOnlyCollection<PeerId> Leaving { get; init; } = [];

    /// <summary>Whether the IPFS daemons of the leaving peers go with them, so that a peer which shares one has no copy left.</summary>
    public bool LosesIpfsDaemons { get; init; } = true;

    /// <summary>Peers that were just found not to respond. The census does not wait for them, and their copies are absent.</summary>
    public IReadOnlyCollection<PeerId> Silent { get; init; } = [];

    /// <summary>Peers that have not responded a while ago. They count as <see cref="Silent"/> as long as they send no pings.</summary>
    public IReadOnlyCollection<PeerId> SilentUnlessPinging { get; init; } = [];

    /// <summary>Selects the pins to visit; null for all. The others are counted without being decoded.</summary>
    public Func<CopyCount, bool>? Filter { get; init; }

    /// <summary>Visits only pins with a copy in one of these states; null for all.</summary>
    public CopyState[]? States { get; init; }

    /// <summary>Whether a walk of all pins visits the roots that <see cref="ShardedRootCheck"/> finds too. They have no copies.</summary>
    public bool VisitsRoots { get; init; }

    /// <summary>Whether the trackers compare their index with the IPFS daemon, as for a status listing. For requests of users.</summary>
    public bool Refresh { get; init; }

    /// <summary>Whether the holders start to measure their copies of <see cref="Cids"/> that have no size.</summary>
    public bool Measure { get; init; }

    /// <summary>Whether an upload waits for the pins of <see cref="Cids"/>, so that the holders let them pass their queues.</summary>
    public bool Expedite { get; init; }

    /// <summary>Those of <see cref="Cids"/> whose first fetches the holders pause for a while.</summary>
    public IReadOnlyCollection<Cid> Pause { get; init; } = [];

    /// <summary>Those of <see cref="Cids"/> whose paused fetches go on.</summary>
    public IReadOnlyCollection<Cid> Resume { get; init; } = [];

    /// <summary>Whether <see cref="PinCensus.IsProvenUnfetched"/> is also found for pins that no holder has tried yet.</summary>
    public bool ChecksFirstFetch { get; init; }

    /// <summary>Those of <see cref="Cids"/> for which the holders are told that there has never been a copy.</summary>
    public IReadOnlyCollection<Cid> Unfetched { get; init; } = [];
}
