using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>A planned automatic write.</summary>
/// <param name="Stored">The pin that the plan was made for, as it was read from the pinset.</param>
/// <param name="Allocations">All new allocations, the leaving peers included.</param>
public sealed record Reallocation(Pin Stored, IReadOnlyList<PeerId> Allocations)
{
    /// <inheritdoc cref="Pin.LeavingPeers"/>
    public IReadOnlyList<PeerId> LeavingPeers { get; init; } = [];

    /// <inheritdoc cref="Pin.ReplacedPeers"/>
    public IReadOnlyList<PeerId> ReplacedPeers { get; init; } = [];

    /// <inheritdoc cref="Pin.HasUserAllocations"/>
    public bool HasUserAllocations { get; init; } = Stored.HasUserAllocations;

    /// <summary>The pin afterwards. Its options and its timestamp are the user's.</summary>
    public Pin Result => Stored with
    {
        Allocations = Allocations,
        LeavingPeers = LeavingPeers,
        ReplacedPeers = ReplacedPeers,
        HasUserAllocations = HasUserAllocations,
    };
}
