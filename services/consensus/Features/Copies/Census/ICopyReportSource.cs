using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>The reports of the local peer and of others.</summary>
public interface ICopyReportSource
{
    /// <summary>Streams the report of a peer. Each message has a timeout.</summary>
    /// <exception cref="ClusterException">The peer failed.</exception>
    IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(PeerId peer, V1.ReportCopiesRequest request, CancellationToken cancellationToken);
}
