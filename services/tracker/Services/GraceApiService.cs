using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Deletion;
using Grpc.Core;

namespace Cluster.Tracker.Services;

/// <summary>The contract <c>GraceService</c>.</summary>
public sealed class GraceApiService(PinTracker tracker, RemovedContent removed) : GraceService.GraceServiceBase
{
    /// <inheritdoc/>
    public override async Task<EndGraceResponse> EndGrace(EndGraceRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Cids.Count);
        await tracker.Sequence.WaitAsync(request.Sequence, context.CancellationToken);
        return await removed.PurgeAsync([.. request.Cids.Select(cid => cid.ToCid())], context.CancellationToken);
    }

    /// <inheritdoc/>
    public override async Task<MeasureGraceResponse> MeasureGrace(MeasureGraceRequest request, ServerCallContext context)
    {
        var bytes = await removed.MeasureAsync(ToBytes(request.EnoughBytes), ToBytes(request.RepoSize), context.CancellationToken);
        return new MeasureGraceResponse { Bytes = (ulong)bytes };
    }

    /// <inheritdoc/>
    public override async Task<EndOldestGraceResponse> EndOldestGrace(EndOldestGraceRequest request, ServerCallContext context)
    {
        var (wanted, repoSize) = (ToBytes(request.Bytes), ToBytes(request.RepoSize));
        var (count, bytes) = request.HasUsers
            ? await removed.EndExcessFirstAsync(wanted, ToBytes(request.NeededBytes), repoSize, context.CancellationToken)
            : await removed.EndOldestAsync(wanted, repoSize, context.CancellationToken);
        return new EndOldestGraceResponse { Ended = (ulong)count, Bytes = (ulong)bytes };
    }

    // The bound keeps sums of sizes from overflowing.
    private static long ToBytes(ulong bytes) => (long)Math.Min(bytes, 1UL << 60);
}
