using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Reconciliation;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Services;

/// <summary>
/// Lists statuses by a filter: merges the lists of the selected states, ordered by CID, in bounded memory. In contrast to v1.1.6, direct pins are not reported as
/// missing, an active operation determines the status, and while the IPFS daemon is away, the list shows what is known.
/// </summary>
public sealed class LocalStatusListing(PinTracker tracker, PinInfoFactory statuses, PinsetStatuses pinset, PinStatusVerifier daemon)
{
    /// <summary>Number of items in the first message, which is sent early.</summary>
    private const int FirstPage = 16;

    /// <summary>Number of items in the others. The pages of all concurrent lists must die young, here and in the gateway.</summary>
    private const int Page = 128;

    private const TrackerStatus VerifiedStatuses =
        TrackerStatus.Pinned | TrackerStatus.UnexpectedlyUnpinned;

    // An empty filter shows the pinset: what is only still to be unpinned is not part of it.
    private static readonly TrackedPinState[] Pinset =
    [
        TrackedPinState.Pinned, TrackedPinState.PinQueued, TrackedPinState.PinError, TrackedPinState.Remote, TrackedPinState.Sharded, TrackedPinState.UnexpectedlyUnpinned,
        TrackedPinState.Retained,
    ];

    private static readonly (TrackerStatus Status, TrackedPinState Stored)[] StatesByStatus =
    [
        (TrackerStatus.Pinned, TrackedPinState.Pinned),
        (TrackerStatus.UnexpectedlyUnpinned, TrackedPinState.UnexpectedlyUnpinned),
        (TrackerStatus.PinQueued, TrackedPinState.PinQueued),
        (TrackerStatus.PinError, TrackedPinState.PinError),
        (TrackerStatus.UnpinQueued, TrackedPinState.UnpinQueued),
        (TrackerStatus.UnpinError, TrackedPinState.UnpinError),
        (TrackerStatus.Remote, TrackedPinState.Remote),
        (TrackerStatus.Remote, TrackedPinState.Retained),
        (TrackerStatus.Sharded, TrackedPinState.Sharded),
    ];

    /// <summary>Writes all matching items, page by page.</summary>
    /// <exception cref="RpcException">The IPFS daemon does not respond, and the request requires it.</exception>
    public async Task WriteAsync(
        TrackerStatusAllRequest request, Func<TrackerStatusAllResponse, Task> write, CancellationToken cancellation)
    {
        var mask = (TrackerStatus)request.StatusMask;
        PinCheckResult? down = null;
        if (mask == 0 || (mask & (VerifiedStatuses | TrackerStatus.ClusterError)) != 0)
        {
            var error = await daemon.RefreshAsync(cancellation);
            if (error is not null && request.RequireIpfs && (mask == 0 || (mask & VerifiedStatuses) != 0))
                throw new RpcException(new Status(StatusCode.Unknown, PinStatusVerifier.CannotList + error));
            if (error is not null)
                down = new PinCheckResult(IpfsPinStatus.Unpinned, error);
        }

        var (handled, progress) = (tracker.Sequence.Current, pinset.GetProgress(request.AtLeastSequence));
        var (reader, running) = tracker.OpenListing(ListsFor(mask, down is not null));
        var page = NewPage(request.WithoutPeer);
        var (limit, bytes) = (FirstPage, 0);
        using (reader)
        {
            using var rows = Matches(mask, reader, running, down, request.WithoutPeer).GetEnumerator();
            var hasRow = rows.MoveNext();
            await foreach (var pins in pinset.ListAsync(mask, handled, progress, cancellation))
            {
                foreach (var pin in pins)
                {
                    var order = 1;
                    for (; hasRow && (order = rows.Current.Cid.Span.SequenceCompareTo(pin.Cid.Span)) < 0; hasRow = rows.MoveNext())
                        await AddAsync(rows.Current);
                    if (order != 0 && IsMatch(pin, mask))
                        await AddAsync(request.WithoutPeer ? pin : statuses.WithPeer(pin));
                }
            }

            for (; hasRow; hasRow = rows.MoveNext())
                await AddAsync(rows.Current);
        }

        if (page.Items.Count > 0)
            await write(page);

        Task AddAsync(PinInfo info)
        {
            page.Items.Add(info);
            bytes += info.CalculateSize();
            if (page.Items.Count < limit && bytes < MessagePages.PageBytes)
                return Task.CompletedTask;
            cancellation.ThrowIfCancellationRequested();
            var full = page;
            (page, limit, bytes) = (new TrackerStatusAllResponse(), Page, 0);
            return write(full);
        }
    }

    /// <summary>Returns whether a status from the pinset is listed. A pin of this peer may have a row that the filter has left out.</summary>
    private bool IsMatch(PinInfo pin, TrackerStatus mask) => mask == 0 || ((mask & pin.Status) != 0
        && (pin.Status != TrackerStatus.PinQueued || tracker.View(pin.Cid.ToCid()).Pin is null or { State: TrackedPinState.PinQueued }));

    private TrackerStatusAllResponse NewPage(bool withoutPeer)
    {
        var page = new TrackerStatusAllResponse();
        if (withoutPeer)
            page.Self = statuses.Self;
        return page;
    }

    private IEnumerable<PinInfo> Matches(
        TrackerStatus mask, Index.PinIndexReader reader, Dictionary<Cid, PinStatus> running, PinCheckResult? down, bool withoutPeer)
    {
        if ((mask & ~(TrackerStatus.Pinning | TrackerStatus.Unpinning)) == 0 && mask != 0)
        {
            // Nothing but what runs: a handful, whatever waits behind it.
            foreach (var (cid, view) in running.OrderBy(r => r.Key))
            {
                if ((mask & PinInfoFactory.StatusOf(view.State)) != 0)
                    yield return Info(cid, view, null, withoutPeer);
            }

            yield break;
        }

        while (reader.MoveNext())
        {
            var pin = reader.Current;
            if (!running.TryGetValue(pin.Cid, out var view))
                view = new PinStatus(pin.State, pin.Since, pin.Attempts, pin.Priority, pin.Error, pin);
            var info = Info(pin.Cid, view, pin.RequiresVerification ? down : null, withoutPeer);
            // Whether a pinned item is still pinned is unknown without the IPFS daemon: it is listed with the error.
            if (mask == 0 || (mask & (info.Status | PinInfoFactory.StatusOf(view.State))) != 0)
                yield return info;
        }
    }

    private PinInfo Info(Cid cid, PinStatus view, PinCheckResult? answer, bool withoutPeer) =>
        withoutPeer ? statuses.Bare(cid, view, answer) : statuses.Create(cid, view, answer);

    /// <summary>Returns the states to read: items being pinned are stored as queued, and without an IPFS daemon pinned items have an error.</summary>
    private static TrackedPinState[] ListsFor(TrackerStatus mask, bool down)
    {
        if (mask == 0)
            return Pinset;
        if ((mask & TrackerStatus.Pinning) != 0)
            mask |= TrackerStatus.PinQueued;
        if ((mask & TrackerStatus.Unpinning) != 0)
            mask |= TrackerStatus.UnpinQueued;
        if (down && (mask & TrackerStatus.ClusterError) != 0)
            mask |= VerifiedStatuses;
        return [.. StatesByStatus.Where(s => (mask & s.Status) != 0).Select(s => s.Stored)];
    }
}
