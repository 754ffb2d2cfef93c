using Cluster.Contracts.Api.V1;
using Libp2p;

namespace Cluster.Consensus.Allocation;

/// <summary>A peer as allocation sees it. Errors, lists of peers and the health of the cluster all tell it from here.</summary>
/// <param name="Id">The peer.</param>
/// <param name="Name">Its name in quotes, or else its ID.</param>
public sealed record PeerDescription(PeerId Id, string Name)
{
    public bool IsTrusted { get; init; }

    /// <summary>Its last known tags. Of an untrusted peer, which no rule admits, only those that have an effect.</summary>
    public required IReadOnlyDictionary<string, string> Tags { get; init; }

    public PeerObstacle Obstacle { get; init; }

    /// <summary>The <see cref="Obstacle"/> as the rest of a sentence about the peer; empty if there is none.</summary>
    public string Reason { get; init; } = string.Empty;

    /// <summary>Whether its pings have arrived for so long without a tag of <c>allocate_by</c> that none is on its way.</summary>
    public bool LacksTagForGood { get; init; }

    public bool CanReceive => Obstacle == PeerObstacle.Unspecified;

    public bool IsUp => Obstacle is not (PeerObstacle.Offline or PeerObstacle.IpfsDown);
}
