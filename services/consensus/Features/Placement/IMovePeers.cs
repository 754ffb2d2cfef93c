using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>The calls to peers that moves need besides the census.</summary>
public interface IMovePeers
{
    /// <summary>Returns the <see cref="MoveCoordinator.GetRank"/> of another peer; 0 if it is older or does not respond.</summary>
    Task<byte> GetRankAsync(PeerId peer, CancellationToken cancellationToken);

    /// <summary>Returns those of some peers that another one reaches; none if it is older or does not respond.</summary>
    Task<PeerId[]> FindReachedAsync(PeerId witness, PeerId[] missing, CancellationToken cancellationToken);

    /// <summary>Returns for up to 256 pins whether a peer, which may be the local one, confirms its copy.</summary>
    Task<IReadOnlyList<bool>> ConfirmAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken);

    /// <summary>Returns the sizes of the repository of a peer, which may be the local one; null if it does not respond.</summary>
    Task<V1.RepoStatResponse?> GetRepoStatAsync(PeerId peer, CancellationToken cancellationToken);

    /// <summary>Has the local IPFS daemon connect to that of another peer, in the background.</summary>
    void Link(PeerId peer);
}
