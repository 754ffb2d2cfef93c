using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Reconciliation;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Services;

/// <summary>The contract <c>CopyReportService</c>.</summary>
public sealed class CopyReportApiService(
    PinTracker tracker, ConnectorConnection connector, PinStatusVerifier verifier, PinReconciler reconciler, CopyFinder finder,
    LostPinRestorer lostPins, TimeProvider timeProvider) : CopyReportService.CopyReportServiceBase
{
    private const int MaxPageBytes = 64 << 10;
    private const string DiskFull = "the disk of its tracker is full";
    private const string Inherited = "its IPFS repository or one of its disks was exchanged, and it has not hashed this copy since";

    private static readonly TimeSpan SequenceTimeout = TimeSpan.FromSeconds(5);

    // The IPFS daemon may have returned with an empty repository.
    private bool IsIndexOutdated => reconciler.ComparedRun != connector.IpfsRun
        && tracker.Count(TrackedPinState.Pinned) + tracker.Count(TrackedPinState.Retained) > 0;

    /// <inheritdoc/>
    public override async Task ReportCopies(
        ReportCopiesRequest request, IServerStreamWriter<ReportCopiesResponse> responseStream, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(Math.Max(request.Cids.Count, request.Pause.Count + request.Resume.Count));
        CopyLimits.ThrowIfTooMany(request.Unfetched.Count);
        var cancellationToken = context.CancellationToken;
        Cid[] cids = [.. request.Cids.Select(cid => cid.ToCid())];
        ApplyPauses(request);
        if (request.Unfetched.Select(cid => cid.ToCid()).ToList() is { Count: > 0 } unfetched)
            tracker.Apply((core, now) => core.Doubts.AcceptProof(unfetched, now));
        var (presence, error) = await PrepareAsync(request, cids, cancellationToken);
        if (request.Expedite)
            tracker.Expedite(cids);
        var page = new ReportCopiesResponse { Header = new() { Presence = presence, Error = error, IpfsPeerId = connector.DaemonId } };

        // Silence about a copy would count as a good one, also for a pin that a volunteer has skipped.
        request.ListGood |= tracker.IsVolunteer;
        page.Header.ListsGood = request.ListGood;
        if (presence == PeerPresence.Present && cids.Length == 0)
            page.Header.MayRetainMore = !await TryFindRetainedAsync(cancellationToken);
        var isUnchecked = tracker.IsStoreUnchecked;
        page.Header.MayRetainMore |= isUnchecked && tracker.Count(TrackedPinState.Retained) > 0;
        var rows = presence != PeerPresence.Present ? [] : cids.Length > 0 ? Find(cids) : List(request, isUnchecked);
        if (request.Measure && presence == PeerPresence.Present)
            Measure(cids);
        var now = timeProvider.GetUtcNow();
        var bytes = 0;
        var running = tracker.GetRunningPins();
        var searchTimes = tracker.GetSearchTimes(cids);
        var ipfsUpSince = connector.Health?.Since?.ToDateTimeOffset();
        foreach (var listed in rows)
        {
            var (row, isInherited) = isUnchecked ? tracker.ReviewCopy(listed) : (listed, false);
            var fetch = running.GetValueOrDefault(row.Cid);
            if (CopyReportMapper.ToMessage(row, tracker.Settings.ScrubInterval, now, fetch, ipfsUpSince) is not { } copy)
                continue;
            if (cids.Length > 0 && copy.State is CopyState.Waiting or CopyState.Failed)
                copy.SearchSeconds = (uint)(searchTimes.TryGetValue(row.Cid, out var time) ? time : row.GetSearchTime(now)).TotalSeconds;
            if (isInherited && copy.State is CopyState.Good or CopyState.Retained)
            {
                copy.State = CopyState.Unknown;
                copy.Error = Inherited;
                copy.Verified = false;
            }

            copy.Repinning = lostPins.IsPending(row);
            page.Copies.Add(copy);
            bytes += copy.CalculateSize();
            if (bytes < MaxPageBytes)
                continue;
            await responseStream.WriteAsync(page, cancellationToken);
            page = new ReportCopiesResponse();
            bytes = 0;
        }

        page.Complete = true;
        await responseStream.WriteAsync(page, cancellationToken);
    }

    /// <summary>Returns whether the index has all copies of pins of other peers. A copy that is pinned again needs a new lookup.</summary>
    private async Task<bool> TryFindRetainedAsync(CancellationToken cancellationToken) => await finder.TryRefreshAsync(cancellationToken)
        && (!await lostPins.TryWaitAsync(cancellationToken) || await finder.TryRefreshAsync(cancellationToken));

    private void ApplyPauses(ReportCopiesRequest request)
    {
        // A volunteer has a budget of its own, and a paused fetch would take one of its few places.
        if (tracker.IsVolunteer || request.Pause.Count + request.Resume.Count == 0)
            return;
        var paused = request.Pause.Select(cid => cid.ToCid()).ToList();
        var resumed = request.Resume.Select(cid => cid.ToCid()).ToList();
        tracker.Apply((core, now) =>
        {
            paused.ForEach(cid => core.Pauses.Pause(cid, now));
            resumed.ForEach(cid => core.Pauses.Resume(cid, now));
        });
    }

    private IEnumerable<TrackedPin> Find(Cid[] cids) => cids.Select(cid => tracker.View(cid).Pin).OfType<TrackedPin>();

    /// <summary>A pin of blocks that were already there, as after an upload, reports no bytes. A check of the copy counts them.</summary>
    private void Measure(Cid[] cids)
    {
        foreach (var row in Find(cids).Where(row => row is { HasCopy: true, Size: 0, WasRead: false, IsCheckUrgent: false }))
            tracker.RequestCheck(row.Cid);
    }

    private IEnumerable<TrackedPin> List(ReportCopiesRequest request, bool isUnchecked)
    {
        var after = request.After.ToOptionalCid();
        var states = request.ListGood || isUnchecked
            ? CopyReportMapper.Exceptions.Append(TrackedPinState.Pinned)
            : CopyReportMapper.Exceptions;
        using var reader = tracker.OpenRows(states, after.IsDefined ? after : null)
            ?? throw new RpcException(new Status(StatusCode.Unavailable, DiskFull));
        while (reader.MoveNext())
            yield return reader.Current;
    }

    /// <summary>Brings the index up to date, and returns whether it can stand for the copies.</summary>
    private async Task<(PeerPresence, string)> PrepareAsync(ReportCopiesRequest request, Cid[] cids, CancellationToken cancellationToken)
    {
        if (connector.Health is not { Up: true })
            return (PeerPresence.IpfsDown, "its IPFS daemon does not respond");
        if (cids.Length == 0 && !tracker.DiskSpaceAvailable.IsCompleted)
            return (PeerPresence.Lagging, DiskFull);
        if (tracker.Load is { Total: >= LoadObserver.MinPins } load)
            return (PeerPresence.Lagging, $"its tracker is loading the pinset: {load.Read} of {load.Total} pins");
        if (!await TryReachAsync(request.AtLeastSequence, cancellationToken) || tracker.InSnapshot)
            return (PeerPresence.Lagging, "its tracker is behind its pinset");
        if (((request.Refresh && cids.Length == 0) || IsIndexOutdated) && await verifier.RefreshAsync(cancellationToken) is { } error)
            return (PeerPresence.IpfsDown, error);
        foreach (var row in Find(request.Refresh ? cids : []).Where(row => row.State is TrackedPinState.Pinned or TrackedPinState.Retained))
        {
            if (await verifier.VerifyAsync(row, cancellationToken) is { Error: { } reason })
                return (PeerPresence.IpfsDown, reason);
        }

        return IsIndexOutdated
            ? (PeerPresence.Lagging, "it has not compared its pins with its IPFS daemon since one of them started")
            : (PeerPresence.Present, string.Empty);
    }

    private async Task<bool> TryReachAsync(ulong sequence, CancellationToken cancellationToken)
    {
        try
        {
            await tracker.Sequence.WaitAsync(sequence, cancellationToken).AsTask()
                .WaitAsync(SequenceTimeout, timeProvider, cancellationToken);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }
}
