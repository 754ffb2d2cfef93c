using Cluster.Consensus.Names;
using Cluster.Consensus.Serving;
using Cluster.Contracts;
using Google.Protobuf;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Routing;

/// <summary>The contract <c>RoutingService</c>.</summary>
internal sealed class RoutingApiService(ContentLocator locator, DaemonDirectory daemons, SiteNames names)
    : V1.RoutingService.RoutingServiceBase
{
    /// <inheritdoc/>
    public override async Task<V1.FindProvidersResponse> FindProviders(V1.FindProvidersRequest request, ServerCallContext context)
    {
        var location = await locator.LocateAsync(new() { Cid = request.Cid }, context.CancellationToken);
        if (location.Verdict != V1.ServingVerdict.Pinned)
            return new();
        var found = await Task.WhenAll(location.Holders
            .Where(static holder => holder.Allocated && !holder.Offline)
            .Select(holder => daemons.FindAsync(holder.Peer.ToPeerId(), context.CancellationToken)));
        return new() { Served = true, Daemons = { found.OfType<V1.IpfsId>() } };
    }

    /// <inheritdoc/>
    public override Task<V1.FindNameRecordResponse> FindNameRecord(V1.FindNameRecordRequest request, ServerCallContext context) =>
        Task.FromResult(new V1.FindNameRecordResponse
        {
            Record = names.FindRecord(request.Name.ToPeerId()) is { } record ? ByteString.CopyFrom(record.Bytes.Span) : ByteString.Empty,
        });
}
