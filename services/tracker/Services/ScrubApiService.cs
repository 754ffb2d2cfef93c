using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Copies;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Services;

/// <summary>The contract <c>ScrubService</c>.</summary>
public sealed class ScrubApiService(
    PinTracker tracker, ConnectorConnection connector, CopyVerifier verifier, UploadRuns runs, TimeProvider timeProvider)
    : ScrubService.ScrubServiceBase
{
    /// <inheritdoc/>
    public override async Task<ScrubResponse> Scrub(ScrubRequest request, ServerCallContext context)
    {
        Cid? cid = request.Cid.IsEmpty ? null : request.Cid.ToCid();
        var sources = request.Sources?.Run is null ? null : request.Sources;
        if (sources is { AnnouncedPiece.IsEmpty: false })
            await runs.AnnounceAsync(sources.Run, sources.AnnouncedPiece.ToCid(), context.CancellationToken);
        if (cid is null && sources is not null)
            return runs.HashSources(sources);
        if (request.Start)
            verifier.Healings.OnScrubStarted(cid);
        var response = cid is null ? ScrubAll(request.Start) : await ScrubOneAsync(cid.Value, request, sources);
        response.Healed = verifier.Healings.Count(cid);
        if (request.HasHealingsAfter)
            response.Healings.Add(verifier.Healings.ListAfter(request.HealingsAfter));
        if (response.Remaining > 0)
            response.Error = connector.Health is { Up: false } ? "its IPFS daemon is unavailable" : verifier.GetError(cid) ?? string.Empty;
        return response;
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

    private async Task<ScrubResponse> ScrubOneAsync(Cid cid, ScrubRequest request, RunSources? sources)
    {
        var start = request.Start;
        var queuedAt = start ? timeProvider.GetUtcNow().ToUnixTimeMilliseconds() : 0;
        if (start && sources is null)
            verifier.CheckNow(cid, request.ForUpload);
        var proof = sources is null ? null : runs.GetProof(cid, sources, start);
        var isProving = proof is { IsCompleted: false };
        if (tracker.View(cid).Pin is not { HasCopy: true } pin)
            return new ScrubResponse { Error = "it has not pinned the CID" };
        var open = pin.IsCheckUrgent ? pin : null;
        var pass = tracker.Progress.Describe(pin.Size, open?.Size ?? 0, each => each == cid ? open : null);
        return new ScrubResponse
        {
            PassBytes = (ulong)pass.Bytes,
            SecondsLeft = (uint)pass.TimeLeft.TotalSeconds,
            QueuedUnixMillis = queuedAt,
            Copies = 1,
            Bytes = (ulong)pin.Size,
            Proven = proof is not null && !isProving && await proof,
            Remaining = pin.IsCheckUrgent || isProving ? 1UL : 0,
            RemainingBytes = (ulong)pass.RemainingBytes,
            Damaged = pin.IsDamaged ? 1UL : 0,
            Damage = pin.Verification?.Damage ?? string.Empty,
        };
    }
}
