using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Tracker.Services;

/// <summary>The contract <c>SizeService</c>.</summary>
public sealed class SizeApiService(PinTracker tracker) : SizeService.SizeServiceBase
{
    /// <inheritdoc/>
    public override Task<GetSizesResponse> GetSizes(GetSizesRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Cids.Count);
        return Task.FromResult(new GetSizesResponse
        {
            Sizes = { request.Cids.Select(cid => (ulong)(tracker.View(cid.ToCid()).Pin?.Size ?? 0)) },
            MeanSize = (ulong)tracker.Copies.MeanSize,
            RetainedBytes = (ulong)tracker.Copies.RetainedBytes,
        });
    }
}
