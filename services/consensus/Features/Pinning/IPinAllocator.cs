using Cluster.Consensus.Allocation;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>Allocates a pin by the latest metrics.</summary>
public interface IPinAllocator
{
    /// <summary>Returns the allocations of a pin with valid factors, and reserves space on the new ones.</summary>
    /// <param name="pin">The pin; its user allocations are preferred.</param>
    /// <param name="existing">The pin in the pinset; null for a new one.</param>
    /// <param name="excluded">Peers that must not be used.</param>
    /// <param name="size">Bytes of the content; 0 if unknown.</param>
    /// <exception cref="ClusterException">ResourceExhausted: not enough peers.</exception>
    IReadOnlyList<PeerId> Allocate(Pin pin, Pin? existing, IReadOnlyCollection<PeerId> excluded, long size = 0);

    /// <summary>Allocates for a caller that will try again. Returns null, and logs nothing, if there are not enough peers.</summary>
    IReadOnlyList<PeerId>? TryAllocate(Pin pin, Pin? existing);

    /// <summary>Returns the placement rule of a pin, with the tags of the trusted peers.</summary>
    PlacementRule GetRule(Pin? pin);

    /// <summary>Returns the latest metrics, with the reserved space subtracted.</summary>
    PeerMetrics GetMetrics();

    /// <summary>Returns whether a peer may hold copies: it is a member, and trusted or untrusted as configured.</summary>
    bool IsEligible(PeerId peer);

    /// <summary>Reserves space for new copies until the metrics show them. A size of 0 stands for the mean.</summary>
    void Reserve(IReadOnlyList<PeerId> receivers, long size);

    /// <summary>Sets the size that is assumed for content of unknown size.</summary>
    void SetMeanSize(long size);
}
