using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Batching;
using Cluster.Tracker.Copies;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Reconciliation;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Services;

/// <summary>The `Tracker` contract.</summary>
/// <param name="stopping">Cancelled when the process stops: streams of calls, which clients keep open, end then with UNAVAILABLE
/// instead of holding the stop up.</param>
public sealed class TrackerService(
    PinTracker tracker, PinInfoFactory statuses, PinsetStatuses pinset, LocalStatusListing listing, PinStatusVerifier daemon,
    CopyVerifier verifier, Space.SpaceUseReport report, TimeProvider time, ILogger logger, CancellationToken stopping)
    : Contracts.V1.Tracker.TrackerBase
{
    private const int RecoverPage = 256;

    /// <summary>Maximum number of calls of one stream without a result; further ones are rejected with RESOURCE_EXHAUSTED.</summary>
    private const int MaxPendingCalls = 65_536;

    /// <summary>The longest that a call waits for a change of the pinset to arrive.</summary>
    private static readonly TimeSpan SequenceTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    public override async Task<PinInfo> Status(TrackerStatusRequest request, ServerCallContext context) =>
        await StatusAsync(request, context.CancellationToken);

    public override async Task<PinInfo> Recover(TrackerRecoverRequest request, ServerCallContext context) =>
        await RecoverAsync(request, context.CancellationToken);

    public override async Task StatusAll(
        TrackerStatusAllRequest request, IServerStreamWriter<TrackerStatusAllResponse> responseStream, ServerCallContext context)
    {
        await WaitForSequenceAsync(request.AtLeastSequence, context.CancellationToken);
        await listing.WriteAsync(request, page => responseStream.WriteAsync(page, context.CancellationToken), context.CancellationToken);
    }

    /// <summary>
    /// Queues again what failed to be pinned and what the daemon lost. Failed unpins are not part of the pinset and left to their own
    /// retries and to the single call, as everybody expects (recorded: http/rest/ipfs-down).
    /// </summary>
    public override async Task RecoverAll(
        TrackerRecoverAllRequest request, IServerStreamWriter<TrackerStatusAllResponse> responseStream, ServerCallContext context)
    {
        var cancellation = context.CancellationToken;
        await WaitForSequenceAsync(request.AtLeastSequence, cancellation);
        await daemon.CompareAsync(cancellation);

        var cids = new List<Cid>(RecoverPage);
        var (reader, _) = tracker.OpenListing([TrackedPinState.PinError, TrackedPinState.UnexpectedlyUnpinned]);
        using (reader)
        {
            for (var more = true; more;)
            {
                more = reader.MoveNext();
                if (more)
                    cids.Add(reader.Current.Cid);
                if (cids.Count < (more ? RecoverPage : 1))
                    continue;
                await RecoverPageAsync(cids, responseStream, cancellation);
                cids.Clear();
            }
        }
    }

    public override Task<QueueSizeResponse> QueueSize(Empty request, ServerCallContext context)
    {
        var counts = tracker.Counts;
        var uses = report.ListUses();
        return Task.FromResult(new QueueSizeResponse
        {
            PinQueued = (ulong)(counts.PriorityQueued + counts.NormalQueued),
            PriorityQueued = (ulong)counts.PriorityQueued,
            UnpinQueued = (ulong)counts.UnpinQueued,
            Pinning = (ulong)counts.Pinning,
            Unpinning = (ulong)counts.Unpinning,
            PinErrors = (ulong)tracker.CountContent(TrackedPinState.PinError),
            UnpinErrors = (ulong)tracker.Count(TrackedPinState.UnpinError),
            UnexpectedlyUnpinned = (ulong)tracker.CountContent(TrackedPinState.UnexpectedlyUnpinned),
            Sequence = tracker.Sequence.Current,
            PeersDelayingDeletion = { uses.Where(static use => use is { NeedsOperator: true, AwaitedPeer.Length: > 0 })
                .Select(static use => use.AwaitedPeer).Distinct() },
            Holds = { uses },
            SecondsSinceCollection = (ulong)Math.Max(0, report.TimeSinceCollection.TotalSeconds),
            IpfsCollections = report.IpfsCollections,
        });
    }

    public override Task Calls(
        IAsyncStreamReader<TrackerCallBatch> requestStream, IServerStreamWriter<TrackerCallResultBatch> responseStream, ServerCallContext context) =>
        BatchServer.ServeAsync(
            BatchAdapters.Tracker, requestStream, responseStream, (call, _, cancellation) => HandleCallAsync(call, cancellation),
            MaxPendingCalls, stopping, context.CancellationToken, logger);

    private async ValueTask<TrackerCallResult> HandleCallAsync(TrackerCall call, CancellationToken cancellation) => new()
    {
        Info = call.CallCase switch
        {
            TrackerCall.CallOneofCase.Status => await StatusAsync(call.Status, cancellation),
            TrackerCall.CallOneofCase.Recover => await RecoverAsync(call.Recover, cancellation),
            _ => throw new RpcException(new Status(StatusCode.InvalidArgument, "the call is empty")),
        },
    };

    internal async ValueTask<PinInfo> StatusAsync(TrackerStatusRequest request, CancellationToken cancellation)
    {
        var cid = request.Cid.ToCid();
        await WaitForSequenceAsync(request.AtLeastSequence, cancellation);
        return await StatusAsync(cid, request.AtLeastSequence, cancellation);
    }

    private async ValueTask<PinInfo> StatusAsync(Cid cid, ulong sequence, CancellationToken cancellation)
    {
        var progress = pinset.GetProgress(sequence);
        var view = statuses.View(cid);
        if (await pinset.FindAsync(cid, view.Pin, progress, cancellation) is { } info)
            return statuses.WithPeer(info);
        if (view.State is not (TrackedPinState.Pinned or TrackedPinState.UnexpectedlyUnpinned))
            return statuses.Create(cid, view, null);
        return statuses.Create(cid, view, await daemon.VerifyAsync(view.Pin!, cancellation));
    }

    private async ValueTask<PinInfo> RecoverAsync(TrackerRecoverRequest request, CancellationToken cancellation)
    {
        var cid = request.Cid.ToCid();
        await WaitForSequenceAsync(request.AtLeastSequence, cancellation);
        var now = await StatusAsync(cid, request.AtLeastSequence, cancellation);
        verifier.CheckNow(cid);
        if (now.Status is not (TrackerStatus.PinError or TrackerStatus.UnpinError or TrackerStatus.UnexpectedlyUnpinned))
            return now;
        foreach (var view in tracker.Recover([cid]))
        {
            NotifyWatchers(cid, view);
            return statuses.Create(cid, view, null);
        }

        return statuses.Create(cid, statuses.View(cid), null);
    }

    private async Task RecoverPageAsync(
        List<Cid> cids, IServerStreamWriter<TrackerStatusAllResponse> responseStream, CancellationToken cancellation)
    {
        var page = new TrackerStatusAllResponse();
        foreach (var view in tracker.Recover(cids))
        {
            NotifyWatchers(view.Pin!.Cid, view);
            page.Items.Add(statuses.Create(view.Pin!.Cid, view, null));
        }

        foreach (var items in MessagePages.Split(page.Items))
            await responseStream.WriteAsync(new TrackerStatusAllResponse { Items = { items } }, cancellation);
    }

    private void NotifyWatchers(Cid cid, PinStatus view)
    {
        if (view.State is TrackedPinState.UnpinQueued or TrackedPinState.Unpinning)
            TrackerLog.RestartingUnpin(logger, cid);
        else
            TrackerLog.RestartingPin(logger, cid);
    }

    /// <summary>Waits for a change, unless the tracker works through so many that the caller is better served by what is known.</summary>
    private async ValueTask WaitForSequenceAsync(ulong sequence, CancellationToken cancellation)
    {
        var first = tracker.Sequence.Current;
        Task? reached = null;
        for (var waited = TimeSpan.Zero; tracker.Sequence.Current is var handled && handled < sequence; waited += ProgressInterval)
        {
            if (tracker.Load is { Total: >= LoadObserver.MinPins } || (handled > first && sequence - handled >= LoadObserver.MinPins))
                return;
            if (waited >= SequenceTimeout)
            {
                throw new RpcException(new Status(StatusCode.DeadlineExceeded,
                    $"change {sequence} of the pinset has not reached the tracker, which stands at {handled}"));
            }

            reached ??= tracker.Sequence.WaitAsync(sequence, cancellation).AsTask();
            await reached.WaitAsync(ProgressInterval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            if (reached.IsCompleted)
                return;
        }
    }
}
