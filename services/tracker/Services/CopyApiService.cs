using System.Diagnostics;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Copies;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Services;

/// <summary>The contract <c>CopyService</c>.</summary>
public sealed class CopyApiService(PinTracker tracker, ConnectorConnection connector, CopyVerifier verifier, TimeProvider timeProvider)
    : CopyService.CopyServiceBase
{
    /// <inheritdoc/>
    public override async Task<ConfirmCopiesResponse> ConfirmCopies(ConfirmCopiesRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Copies.Count);
        var copies = request.Copies.Select(copy => (Cid: copy.Cid.ToCid(), copy.Direct)).ToList();
        var reasons = await Task.WhenAll(copies.Select(copy => FindObstacleAsync(copy.Cid, copy.Direct, context.CancellationToken)));
        return new ConfirmCopiesResponse
        {
            IpfsPeerId = connector.DaemonId,
            Confirmations = { reasons.Select(reason => new Confirmation { Confirmed = reason is null, Reason = reason ?? string.Empty }) },
        };
    }

    private async Task<string?> FindObstacleAsync(Cid cid, bool direct, CancellationToken cancellationToken)
    {
        if (FindObstacle(cid, direct) is { } reason)
            return reason;

        // The index does not know yet of a pin that was removed by hand.
        var asOf = timeProvider.GetUtcNow();
        var result = await connector.CallAsync(cid, direct ? 0 : -1, cancellationToken);
        if (result.Error is not null)
            return result.Error;
        tracker.Observe([(cid, result.Kind)], asOf, recover: false);
        return FindObstacle(cid, direct);
    }

    private string? FindObstacle(Cid cid, bool direct)
    {
        if (connector.Health is not { Up: true } health)
            return "its IPFS daemon is unavailable";
        var status = tracker.ConfirmCopy(cid, direct, health.Since.ToDateTimeOffset());
        if (status == CopyStatus.Unverified)
            verifier.Enqueue(cid);
        return status switch
        {
            CopyStatus.Confirmed => null,
            CopyStatus.NotAllocated => "its pinset does not allocate the CID to it",
            CopyStatus.NotPinned => "it has not pinned the CID yet",
            CopyStatus.TooRecent => "its copy is younger than replicas.release_delay",
            CopyStatus.Unverified => "it is verifying its copy",
            CopyStatus.Damaged => "its copy is damaged",
            _ => throw new UnreachableException(),
        };
    }
}
