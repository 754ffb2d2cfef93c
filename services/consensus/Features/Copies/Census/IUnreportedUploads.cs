using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>Finds the uploads on a leaving peer whose records only a silent sender may have. No census shows them.</summary>
public interface IUnreportedUploads
{
    /// <summary>Returns one upload of each sender that a peer waits for; null if it cannot tell now.</summary>
    Task<V1.BeginCheckResponse.Types.Upload[]?> FindAsync(PeerId peer, CancellationToken cancellationToken);

    /// <summary>Returns whether a peer may have uploads that are still running, and so may get records that it lacks now.</summary>
    Task<bool> HasOpenAsync(PeerId peer, CancellationToken cancellationToken);
}
