using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Copies;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Services;

/// <summary>The contract <c>ScrubService</c>.</summary>
public sealed class ScrubApiService(PinTracker tracker, ConnectorConnection connector, CopyVerifier verifier, TimeProvider timeProvider)
    : ScrubService.ScrubServiceBase
{
    /// <inheritdoc/>
    public override Task<ScrubResponse> Scrub(ScrubRequest request, ServerCallContext context)
    {
        Cid? cid = request.Cid.IsEmpty ? null : request.Cid.ToCid();
        if (request.Start)
            verifier.Healings.OnScrubStarted(cid);
        var response = cid is null ? ScrubAll(request.Start) : ScrubOne(cid.Value, request.Start);
        response.Healed = verifier.Healings.Count(cid);
        if (request.HasHealingsAfter)
            response.Healings.Add(verifier.Healings.ListAfter(request.HealingsAfter));
        if (response.Remaining > 0)
            response.Error = connector.Health is { Up: false } ? "its IPFS daemon is unavailable" : verifier.GetError(cid) ?? string.Empty;
        return Task.FromResult(response);
    }

    private ScrubResponse ScrubAll(bool start)
    {
        if (start)
        {
            verifier.ClearError();
            tracker.SelectAllChecks();
        }

        return tracker.GetScrubProgress();
    }

    private ScrubResponse ScrubOne(Cid cid, bool start)
    {
        var queuedAt = start ? timeProvider.GetUtcNow().ToUnixTimeMilliseconds() : 0;
        if (start)
            verifier.CheckNow(cid);
        if (tracker.View(cid).Pin is not { HasCopy: true } pin)
            return new ScrubResponse { Error = "it has not pinned the CID" };
        return new ScrubResponse
        {
            QueuedUnixMillis = queuedAt,
            Copies = 1,
            Bytes = (ulong)pin.Size,
            Remaining = pin.IsCheckUrgent ? 1UL : 0,
            RemainingBytes = pin.IsCheckUrgent ? (ulong)pin.Size : 0,
            Damaged = pin.IsDamaged ? 1UL : 0,
            Damage = pin.Verification?.Damage ?? string.Empty,
        };
    }
}
