using System.Runtime.CompilerServices;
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

    public async IAsyncEnumerable<PinInfoPage> StatusAllAsync(
        int statusMask, ulong atLeastSequence, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var pages = new List<PinInfoPage>();
        try
        {
            var request = new TrackerStatusAllRequest { StatusMask = statusMask, AtLeastSequence = atLeastSequence };
            using var call = _tracker.StatusAll(request, cancellationToken: cancellationToken);
            while (await call.ResponseStream.MoveNext(cancellationToken))
                pages.Add(PinInfoPage.From(call.ResponseStream.Current));
        }
        catch (RpcException error)
        {
            throw GrpcErrors.ToCluster(error, "tracker");
        }

        foreach (var page in pages)
            yield return page;
    }

    // No simulated user calls "recover".
    public ValueTask<PinInfo> RecoverAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<PinInfoPage> RecoverAllAsync(ulong atLeastSequence, CancellationToken cancellationToken) =>
        throw new NotSupportedException();
}
