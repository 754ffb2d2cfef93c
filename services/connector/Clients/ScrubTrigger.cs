using Cluster.Connector.Healing;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using Ipld;

namespace Cluster.Connector.Clients;

/// <summary>Asks the holders of a pin, through consensus, to check their copies now.</summary>
internal sealed class ScrubTrigger(CallInvoker consensus, TimeProvider timeProvider, ILogger logger)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private readonly ClusterScrubService.ClusterScrubServiceClient _client = new(consensus);

    /// <summary>Starts the checks. A failure is only logged, because the holders check a damaged copy again by themselves.</summary>
    public async Task StartAsync(Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            var request = new ScrubPeersRequest { Scrub = new ScrubRequest { Cid = cid.ToByteString(), Start = true } };
            await _client.ScrubPeersAsync(request, null, timeProvider.GetUtcNow().UtcDateTime + CallTimeout, cancellationToken);
        }
        catch (RpcException error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            HealingLog.CheckNotStarted(logger, cid, error.Status.Detail);
        }
    }
}
