using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>Asks a peer, which may be the local one, about its copies of up to 256 pins. A failed call causes no exception.</summary>
public interface ICopyConfirmer
{
    /// <summary>Returns for each pin whether the peer confirms that its copy is whole. It starts to hash those that it cannot.</summary>
    Task<IReadOnlyList<bool>> ConfirmForStopAsync(
        PeerId peer, IReadOnlyList<Pin> pins, V1.ConfirmCopiesRequest.Types.Stop terms, CancellationToken cancellationToken);

    /// <summary>Returns for each pin whether the peer has pinned it or uploaded parts of it; null if the peer cannot tell.</summary>
    Task<IReadOnlyList<bool?>> ProbeAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken);

    /// <summary>Returns a sum that grows while any of some peers hashes a copy on request. A peer that cannot tell adds nothing.</summary>
    Task<long> ReadHashedBytesAsync(IEnumerable<PeerId> holders, CancellationToken cancellationToken);
}
