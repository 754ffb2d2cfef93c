using Cluster.Consensus.Replication;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>A pin with its copies: one for each allocated peer, and one for each other peer that retains it.</summary>
public sealed record PinCensus(Pin Pin, CopyCount Count, IReadOnlyList<PeerCopy> Copies)
{
    /// <summary>The share of the known members that answered this census.</summary>
    public Standing Standing { get; init; } = Standing.Majority;

    /// <summary>
    /// The same without the members that have not answered and are drained or leaving. It is a forecast for reports and permits no write,
    /// because a drained peer stays a member until its last ping has expired.
    /// </summary>
    public Standing StandingAfterDrains { get; init; } = Standing.Minority;

    /// <summary>The peers that were asked in this census and did not answer, although their pings may arrive.</summary>
    public IReadOnlyCollection<PeerId> Unanswered { get; init; } = [];

    /// <summary>Whether it is certain that no peer has ever had a copy. Unlike a pending pin, its fetches may all have failed.</summary>
    public bool NeverHadCopy { get; init; }

    /// <summary>Whether, beyond that, the holders vouch that it is a first fetch of users.</summary>
    public bool IsProvenUnfetched { get; init; }

    /// <summary>Whether it is being moved, has never had a copy, and only users have requested it by its CID.</summary>
    public bool IsMovingRequest { get; init; }
}

/// <summary>The copy of a pin on one peer.</summary>
public sealed record PeerCopy(PeerId Peer, CopyState State)
{
    /// <summary>Whether <see cref="RelianceRule"/> accepts the copy.</summary>
    public bool IsReliable { get; init; }

    /// <summary>Whether the peer runs a version that cannot hash its copies, such as v1.1.6.</summary>
    public bool IsLegacy { get; init; }

    /// <summary>The reason why the copy is not good.</summary>
    public string Error { get; init; } = string.Empty;

    /// <summary>Whether the peer has the pin in its queue, or is working on it. A peer of v1.1.6 tells only of its queue.</summary>
    public bool IsQueued { get; init; }

    /// <summary>Whether the peer has joined the holders late, and waits to be told whether there has been a copy.</summary>
    public bool IsLateHolder { get; init; }

    /// <summary>Whether the copy has failed because the peer has no room for it.</summary>
    public bool LacksSpace { get; init; }

    /// <summary>Time of the last change of the state, by that peer's clock; null if it was not reported.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Size in bytes; 0 if it was not reported.</summary>
    public ulong Size { get; init; }

    /// <summary>Progress of a running fetch; 0 if it was not reported.</summary>
    public ulong FetchedBytes { get; init; }

    /// <summary>How long the peer has tried to get the content, without the time in its queue; null if it was not reported.</summary>
    public TimeSpan? SearchTime { get; init; }

    /// <summary>Time at which the blocks were last hashed; null if it was not reported.</summary>
    public DateTimeOffset? CheckedAt { get; init; }

    /// <summary>Whether the blocks were found whole within <c>scrub_interval</c>.</summary>
    public bool IsVerified { get; init; }

    /// <summary>Attempts to fetch it, the running one included.</summary>
    public int Attempts { get; init; }

    /// <summary>The progress of the running attempt; null if there is none.</summary>
    public Contracts.V1.FetchProgress? Fetch { get; init; }

    /// <summary>The way by which the blocks arrived after a stall.</summary>
    public Contracts.V1.FetchRoute Route { get; init; }
}
