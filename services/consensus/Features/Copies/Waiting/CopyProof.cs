using Cluster.Consensus.Census;

namespace Cluster.Consensus.Copies;

/// <summary>The steps by which one holder shows that it has all of an upload.</summary>
internal enum ProofStage
{
    /// <summary>The holder has not begun to pin the root.</summary>
    Waiting,

    /// <summary>It is pinning or hashing the root.</summary>
    Working,

    /// <summary>It has found damage, and is asking other peers for the blocks.</summary>
    Healing,

    /// <summary>It has pinned the root and, if the goal asks for that, has hashed every block during the upload.</summary>
    Proven,

    /// <summary>It has found damage that it could not heal.</summary>
    Damaged,

    /// <summary>It cannot be reached, cannot pin the root or cannot hash it.</summary>
    Failed,
}

/// <summary>The progress of one holder.</summary>
/// <param name="Stage">The step that it has reached.</param>
/// <param name="Reason">The reason why it has no proof yet, as a sentence about the holder.</param>
internal sealed record CopyProof(ProofStage Stage, string Reason = "")
{
    /// <summary>The copy as it was when its hash was requested; null before that.</summary>
    public PeerCopy? Requested { get; init; }

    /// <summary>The time of that request by the holder's clock.</summary>
    public DateTimeOffset RequestedAt { get; init; }

    /// <summary>Whether the holder waits only for the pins of other uploads, each of which makes progress or gives up its slot.</summary>
    public bool IsQueued { get; init; }

    /// <summary>Whether the holder has said that it has no check left to do.</summary>
    public bool HasEnded { get; init; }

    /// <summary>Whether the holder has pinned the root but lacks the protocol for a hash, as v1.1.6 does.</summary>
    public bool CannotHash { get; init; }

    /// <summary>Returns whether the last hash of a copy is one that the request has caused.</summary>
    public bool IsAnsweredBy(PeerCopy copy) =>
        Requested is not null && copy.CheckedAt != Requested.CheckedAt && copy.CheckedAt >= RequestedAt;
}
