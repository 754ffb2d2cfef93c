using Cluster.Consensus;
using Cluster.Consensus.Clients;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using Ipld;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Calls a tracker without batching, because the product's client reconnects its stream in real time.</summary>
internal sealed class SimTrackerClient(CallInvoker channel) : IPinTracker
{
    private readonly Contracts.V1.Tracker.TrackerClient _tracker = new(channel);

    public async ValueTask<PinInfo> StatusAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken)
    {
        try
        {
            var request = new TrackerStatusRequest { Cid = cid.ToByteString(), AtLeastSequence = atLeastSequence };
            return await _tracker.StatusAsync(request, cancellationToken: cancellationToken);
        }
        catch (RpcException error)
        {
            throw GrpcErrors.ToCluster(error, "tracker");
        }
    }

    // No simulated user lists statuses or calls "recover".
    public ValueTask<PinInfo> RecoverAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<PinInfoPage> StatusAllAsync(int statusMask, ulong atLeastSequence, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<PinInfoPage> RecoverAllAsync(ulong atLeastSequence, CancellationToken cancellationToken) =>
        throw new NotSupportedException();
}
