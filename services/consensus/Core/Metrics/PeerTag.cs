using Libp2p;

namespace Cluster.Consensus.Metrics;

/// <summary>Returns what is known of one tag of a peer.</summary>
public delegate PeerTag TagLookup(PeerId peer, string name);

/// <summary>One tag of a peer.</summary>
/// <param name="Value">The last published value. It is empty if the peer is known to lack the tag, and null if nothing is known.</param>
/// <param name="IsCurrent">Whether the metric with that value is still valid.</param>
public readonly record struct PeerTag(string? Value, bool IsCurrent)
{
    public static PeerTag Lacking => new(string.Empty, IsCurrent: false);
}
