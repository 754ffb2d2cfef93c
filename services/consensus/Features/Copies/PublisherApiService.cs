using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The contract <c>PublisherService</c>.</summary>
public sealed class PublisherApiService(LocalPeer local, IConsensus consensus, MetricCache metrics)
    : V1.PublisherService.PublisherServiceBase
{
    public override Task<V1.FindPublisherResponse> FindPublisher(V1.FindPublisherRequest request, ServerCallContext context)
    {
        // The ping of v1.1.6 does not say that its IPFS daemon has stopped, but its free space ends then.
        var isAlive = metrics.Latest("ping").Select(static ping => ping.Peer).Any(peer => peer != local.Id && consensus.IsTrusted(peer)
            && !metrics.IsVolunteer(peer) && metrics.IsServing(peer) && !metrics.IsDaemonSilent(peer));
        return Task.FromResult(new V1.FindPublisherResponse { Alive = isAlive });
    }
}
