using Ipld;
using FetchRoute = Cluster.Contracts.V1.FetchRoute;

namespace Cluster.Tracker.Operations;

// Pins without progress. Content that cannot be found must not keep other content waiting, but a pin that only waits for its share of a
// full link must not make room for further fetches.
public sealed partial class OperationScheduler
{
    /// <summary>Error of a pin that was ended in favour of others.</summary>
    public const string StalledError = "no part of the content was found for some time, and other pins are waiting; it is tried again later";

    private readonly List<Operation> _stalled = [];
    private DateTimeOffset? _nextStallCheck;

    /// <summary>The time until which the link counts as busy, because blocks have arrived.</summary>
    private DateTimeOffset _fetchingUntil;

    /// <summary>Returns the progress of the running pins.</summary>
    public Dictionary<Cid, RunningPin> GetRunningPins() => _running.Values
        .Where(o => o is { Kind: OperationType.Pin, Cancelled: false })
        .ToDictionary(o => o.Cid, o => new RunningPin(o.Attempts, o.Bytes, o.Blocks, o.ProgressAt, o.Route));

    /// <summary>The IPFS daemon received content for a pin.</summary>
    public void Progressed(ulong id, DateTimeOffset now, long bytes = 0, long blocks = 0, bool isBatched = false, bool isTakenOver = false)
    {
        if (!_running.TryGetValue(id, out var operation))
            return;
        if (isBatched)
            _batchWindow.Widen();

        // The pins of uploads cost the IPFS daemon nothing if they are taken over at once, so a burst of them is not held back.
        if (isTakenOver)
            _nextBurstStart = now;

        // Some versions of Kubo count the root before they have it. A report without blocks gives the size of stored content.
        if (blocks > 1 || (blocks > 0 && bytes > 0))
        {
            NoteArrival(operation, now);
            (operation.HasBlocks, operation.HasResumed) = (true, operation.Stalled);
        }

        operation.ProgressAt = now;
        operation.Bytes = bytes;
        operation.Blocks = blocks;
    }

    /// <summary>Notes the way by which the blocks of a running pin arrive.</summary>
    public void SetRoute(ulong id, FetchRoute route)
    {
        if (route == FetchRoute.Unspecified || !_running.TryGetValue(id, out var operation) || operation.Cancelled)
            return;
        operation.Route = route;
        _active.Add(operation);
    }

    /// <summary>A fetch that has had to wait for its blocks shows that the others may have to wait as long.</summary>
    private void NoteArrival(Operation operation, DateTimeOffset now)
    {
        var waited = now - operation.ProgressAt;
        var until = now + (waited > settings.StallDelay ? waited : settings.StallDelay);
        _fetchingUntil = until > _fetchingUntil ? until : _fetchingUntil;
    }

    private bool KeepsOthersWaiting(SlotGroup group) => QueuedOf(group) > 0 && RunningOf(group) > 0;

    private void ScheduleStallCheck(DateTimeOffset now) => _nextStallCheck =
        (_stalled.Count > 0 || KeepsOthersWaiting(SlotGroup.Pins) || KeepsOthersWaiting(SlotGroup.Uploads))
        && !IsDaemonAway && !_collectingGarbage
            ? _nextStallCheck ?? now + settings.StallDelay / 2
            : null;

    /// <summary>
    /// Lets others take the slots of pins without progress, which go on searching for their content. One that has found it needs a slot
    /// again, and waits for that at the front of its queue. When too many pins search, the oldest is ended.
    /// </summary>
    private void CheckStalls(DateTimeOffset now)
    {
        if (_nextStallCheck is null || now < _nextStallCheck)
            return;
        _nextStallCheck = null;
        foreach (var operation in _running.Values)
        {
            if (operation is not { Kind: OperationType.Pin, Stalled: false, IsBatchOnly: false, Cancelled: false }
                || QueuedOf(operation.Group) == 0 || now - operation.ProgressAt < settings.StallDelay
                || (operation.HasBlocks && now < _fetchingUntil))
            {
                continue;
            }

            operation.Stalled = true;
            _stalled.Add(operation);
            RunningOf(operation.Group)--;
        }

        foreach (var resumed in _stalled.FindAll(static operation => operation is { HasResumed: true, Cancelled: false }))
        {
            if (HasFreeSlot(resumed.Group))
            {
                resumed.Stalled = resumed.HasResumed = false;
                _stalled.Remove(resumed);
                RunningOf(resumed.Group)++;
            }
            else
            {
                SendAgain(resumed, now);
            }
        }

        for (var excess = _stalled.Count(static o => !o.Cancelled) - settings.MaxStalledPins; excess > 0; excess--)
        {
            var oldest = _stalled.Where(o => !o.Cancelled).MinBy(o => o.ProgressAt)!;
            Cancel(oldest, now);
            results.Fail(oldest, StalledError, RequestFailureKind.NoProgress, IsDaemonAway, now);
        }
    }
}
