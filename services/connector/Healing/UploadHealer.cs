using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using Ipld;

namespace Cluster.Connector.Healing;

/// <summary>Heals the stored copies that an upload has met, before the upload is acknowledged. Thread-safe.</summary>
/// <param name="verifier">Finds damage.</param>
/// <param name="healer">Replaces blocks. Its source must include the spares.</param>
/// <param name="spares">Receives the spares of the upload.</param>
/// <param name="reportHealed">Has the tracker check a copy again, whose next attempt to heal it may be hours away.</param>
public sealed class UploadHealer(
    ContentVerifier verifier, ContentHealer healer, SpareBlocks spares, Func<Cid, CancellationToken, Task> reportHealed)
{
    /// <summary>Heals the roots of an upload. The upload must have ended, because blocks are deleted only while none is open.</summary>
    /// <returns>The error for the first copy that is still damaged, or null.</returns>
    public async Task<RpcException?> HealAsync(HealUploadRequest request, CancellationToken cancellationToken)
    {
        using var offer = spares.Add(request.Spares.Select(static spare => (spare.Block.ToCid(), spare.StoredAs.ToCid())));
        foreach (var root in request.Roots.Select(static root => root.ToCid()).Distinct())
        {
            var isDamaged = (await verifier.VerifyAsync(root, request.RootsOnly, throttled: false, cancellationToken)).Damage.Length > 0;
            if (isDamaged && await healer.HealAsync(root, request.RootsOnly, cancellationToken) is { } obstacle)
                return CreateError(root, obstacle);

            // The import alone has healed a copy that only lacked blocks.
            await reportHealed(root, cancellationToken);
        }

        return null;
    }

    /// <remarks>An older sender ignores the cause, and recognizes the text.</remarks>
    private static RpcException CreateError(Cid root, string obstacle) => new Status(
        StatusCode.DataLoss,
        $"the stored copy of {root} is damaged, and is not fully healed: {obstacle}. "
        + "Add it once more: that heals the blocks which this upload has passed over").ToException(ErrorCause.CopyNotHealed);
}
