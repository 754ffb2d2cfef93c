using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Tracker.Services;

/// <summary>The contract <c>GraceService</c>.</summary>
public sealed class GraceApiService(PinTracker tracker) : GraceService.GraceServiceBase
{
    /// <inheritdoc/>
    public override async Task<EndGraceResponse> EndGrace(EndGraceRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Cids.Count);
        await tracker.Sequence.WaitAsync(request.Sequence, context.CancellationToken);
        return new EndGraceResponse { Ended = (uint)tracker.Purge([.. request.Cids.Select(cid => cid.ToCid())]) };
    }

    /// <inheritdoc/>
    public override Task<EndOldestGraceResponse> EndOldestGrace(EndOldestGraceRequest request, ServerCallContext context)
    {
        var (count, bytes) = tracker.EndOldestGrace(long.CreateSaturating(request.Bytes), long.CreateSaturating(request.RepoSize));
        return Task.FromResult(new EndOldestGraceResponse { Ended = (ulong)count, Bytes = (ulong)bytes });
    }
}
