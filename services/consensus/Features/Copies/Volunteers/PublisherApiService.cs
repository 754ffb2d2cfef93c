using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The contract <c>PublisherService</c>.</summary>
public sealed class PublisherApiService(
    LocalPeer local, IConsensus consensus, MetricCache metrics, IRemotePeers peers, IPeerCalls calls, IpfsLinkWorker links,
    TimeProvider timeProvider) : V1.PublisherService.PublisherServiceBase
{
    private const int MaxPublishers = 8;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    public override async Task<V1.FindPublisherResponse> FindPublisher(V1.FindPublisherRequest request, ServerCallContext context)
    {
        var alive = await ListAliveAsync(context.CancellationToken);

        // A new Kubo knows no node that has the content, and the DHT may take long to name one.
        if (request.Connect)
            alive.ForEach(links.Enqueue);
        return new() { Alive = alive.Count > 0 };
    }

    public override async Task<V1.ConfirmDisplacedResponse> ConfirmDisplaced(V1.ConfirmDisplacedRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Cids.Count);
        var staying = (await ListAliveAsync(context.CancellationToken)).Where(peer => !consensus.State.Jobs.IsClosed(peer, timeProvider));
        var results = await calls.CallAllAsync(staying, DisplacementHandler.Method, request, context.CancellationToken);

        // A publisher that has lost its disk needs the volunteer's copies.
        foreach (var (peer, _) in results.Where(static each => each.Result.Value?.Confirmations.Any(static one => !one.Confirmed) == true))
            links.Enqueue(peer);
        return new() { Confirmations = { PublisherRule.Judge(request.Cids.Count, results) } };
    }

    internal async Task<List<PeerId>> ListAliveAsync(CancellationToken cancellationToken)
    {
        var pinging = metrics.Latest("ping").Select(static ping => ping.Peer)
            .Where(peer => peer != local.Id && consensus.IsTrusted(peer) && !metrics.IsVolunteer(peer) && metrics.IsServing(peer)).ToList();

        // The ping of v1.1.6 does not say that its IPFS daemon has stopped, but its free space ends then. That also ends when the
        // repository passes its StorageMax, which Kubo does not enforce, so only the peer itself can tell the difference.
        var alive = pinging.Where(peer => !metrics.IsDaemonSilent(peer)).Take(MaxPublishers).ToList();
        if (alive.Count > 0)
            return alive;
        var answers = await Task.WhenAll(pinging.Take(MaxPublishers).Select(peer => RunsIpfsAsync(peer, cancellationToken)));
        return [.. pinging.Take(MaxPublishers).Where((_, index) => answers[index])];
    }

    private async Task<bool> RunsIpfsAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        try
        {
            return (await peers.IdAsync(peer, deadline.Token)).Ipfs is { Error.Length: 0, Id.Length: > 0 };
        }
        catch (Exception error) when (error is RpcException or ClusterException or OperationCanceledException)
        {
            // A peer that does not answer is not known to be alive.
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }
}
