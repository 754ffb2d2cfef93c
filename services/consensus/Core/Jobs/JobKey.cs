using Libp2p;

namespace Cluster.Consensus.Jobs;

/// <summary>Kinds of long jobs. The numbers are stored.</summary>
public enum JobKind : byte
{
    /// <summary>Unpins expired pins.</summary>
    Expiry = 1,

    /// <summary>Repins all CIDs from a peer that was removed from the peerset.</summary>
    Removal = 3,
}

/// <summary>Identity of a job: no two with the same key run at once.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Peer">The peer that it concerns; undefined for none.</param>
public readonly record struct JobKey(JobKind Kind, PeerId Peer = default)
{
    /// <summary>Returns the name for the log.</summary>
    public override string ToString() => Kind.ToString().ToLowerInvariant() + (Peer.IsDefined ? $" of {Peer}" : string.Empty);
}
