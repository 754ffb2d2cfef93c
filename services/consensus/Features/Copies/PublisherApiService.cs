using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The contract <c>PublisherService</c>.</summary>
public sealed class PublisherApiService(LocalPeer local, IConsensus consensus, MetricCache metrics, IpfsLinkWorker links)
    : V1.PublisherService.PublisherServiceBase
{
    private const int MaxPublishers = 8;

    public override Task<V1.FindPublisherResponse> FindPublisher(V1.FindPublisherRequest request, ServerCallContext context)
    {
        // The ping of v1.1.6 does not say that its IPFS daemon has stopped, but its free space ends then.
        var alive = metrics.Latest("ping").Select(static ping => ping.Peer).Where(peer => peer != local.Id && consensus.IsTrusted(peer)
            && !metrics.IsVolunteer(peer) && metrics.IsServing(peer) && !metrics.IsDaemonSilent(peer)).Take(MaxPublishers).ToList();

        // A new Kubo knows no node that has the content, and the DHT may take long to name one.
        if (request.Connect)
            alive.ForEach(links.Enqueue);
        return Task.FromResult(new V1.FindPublisherResponse { Alive = alive.Count > 0 });
    }
}
