using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>Finds the uploads on a leaving peer whose records only a silent sender may have. No census shows them.</summary>
public interface IUnreportedUploads
{
    /// <summary>Returns one upload of each sender that a peer waits for; null if it cannot tell now.</summary>
    Task<V1.BeginCheckResponse.Types.Upload[]?> FindAsync(PeerId peer, CancellationToken cancellationToken);
}
