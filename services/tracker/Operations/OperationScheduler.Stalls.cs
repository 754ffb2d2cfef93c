using Ipld;
using FetchRoute = Cluster.Contracts.V1.FetchRoute;

namespace Cluster.Tracker.Operations;

// Pins without progress. Content that cannot be found must not keep other content waiting, but a pin that only waits for its share of a
// full link must not make room for further fetches.
public sealed partial class OperationScheduler
{
    private DateTimeOffset? _nextStallCheck;

    /// <summary>The time until which the link counts as busy, because blocks have arrived.</summary>
    private DateTimeOffset _fetchingUntil;

    /// <summary>Returns the progress of the running pins.</summary>
    public Dictionary<Cid, RunningPin> GetRunningPins() => _running.Values
        .Where(o => o is { Kind: OperationType.Pin, Cancelled: false })
        .ToDictionary(o => o.Cid, o => new RunningPin(o.Attempts, o.Bytes, o.Blocks, o.ProgressAt, o.Route));

    /// <summary>Returns the time for which a queued or running pin has searched; null if there is none.</summary>
    public TimeSpan? FindSearchTime(Cid cid) => Find(cid) is { Kind: OperationType.Pin } operation ? GetSearchTime(operation) : null;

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
            (operation.HasBlocks, operation.HasResumed) = (true, operation.Stalled && blocks > operation.KnownBlocks);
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

    private TimeSpan GetSearchTime(Operation operation) =>
        operation.Facts.SearchTime + (operation.Running ? _clock - operation.HeldSince : TimeSpan.Zero);

    private bool IsPastFirstTry(Operation operation) => _clock - operation.HeldSince >= settings.StallDelay;

    private bool IsContended(SlotGroup group) => RunningOf(group) > (QueuedOf(group) > 0 ? 0 : settings.ConcurrentPins);

    private void ScheduleStallCheck(DateTimeOffset now) => _nextStallCheck =
        (Searches.Taken > 0 || IsContended(SlotGroup.Pins) || IsContended(SlotGroup.Uploads) || IsContended(SlotGroup.Repairs))
        && !IsDaemonAway && !_collectingGarbage
            ? _nextStallCheck ?? now + settings.StallDelay / 2
            : null;

    /// <summary>Moves pins between the slots for fetches and those for searches, and interrupts those that exceed their share.</summary>
    private void CheckStalls(DateTimeOffset now)
    {
        if (_nextStallCheck is null || now < _nextStallCheck)
            return;
        _nextStallCheck = null;
        var pins = _running.Values.Where(static o => o is { Kind: OperationType.Pin, IsBatchOnly: false, Cancelled: false }).ToList();
        foreach (var operation in pins.Where(o => !o.Stalled && IsPastFirstTry(o)))
            SlotsOf(operation.Group).NoteLong(operation, _clock);
        foreach (var operation in pins.FindAll(o => HasStalled(o, now)))
            BeginSearch(operation, now);
        foreach (var operation in pins.Where(static o => o is { HasResumed: true, Cancelled: false }))
            EndSearch(operation, now);

        foreach (var group in FetchGroups)
            Preempt(group, pins.Where(IsPastFirstTry), SlotsOf(group).MaxLong, settings.FetchTurn);
        Preempt(SlotGroup.Searches, pins, CapacityOf(SlotGroup.Searches), settings.SearchTurn);

        void Preempt(SlotGroup group, IEnumerable<Operation> candidates, int capacity, TimeSpan turn)
        {
            var running = candidates.Where(o => o.Group == group && !o.Cancelled);
            foreach (var operation in PreemptionRule.Select(running, capacity, SlotsOf(group).CountUnserved(capacity), turn, _clock))
                SendAgain(operation, now, operation.Stalled);
        }
    }

    /// <summary>A pin without progress keeps its slot for as long as it competes with no other, for a slot or for a search.</summary>
    private bool HasStalled(Operation operation, DateTimeOffset now) =>
        !operation.Stalled && now - operation.ProgressAt >= settings.StallDelay && !(operation.HasBlocks && now < _fetchingUntil)
        && (IsContended(operation.Group) || Searches.CountOthers(operation.Owner) > 0);

    /// <summary>The request goes on, unless earlier pins of its owner wait for a search.</summary>
    private void BeginSearch(Operation operation, DateTimeOffset now)
    {
        if (Searches.CountQueuedOf(operation.Owner) > 0)
            SendAgain(operation, now, isSearch: true);
        else
            ChangeSlot(operation, isSearch: true);
    }

    /// <summary>A search that has found blocks needs a slot for fetches again, and waits for that at the front of its queue.</summary>
    private void EndSearch(Operation operation, DateTimeOffset now)
    {
        var group = operation.FetchGroup;
        if (HasFreeSlot(group) || (HasExtraSlot && SlotsOf(group).IsBelowShare(operation.Owner)))
            ChangeSlot(operation, isSearch: false);
        else
            SendAgain(operation, now);
    }

    private void ChangeSlot(Operation operation, bool isSearch)
    {
        ReleaseSlot(operation);
        (operation.Stalled, operation.HasResumed) = (isSearch, false);
        SlotsOf(operation.Group).Take(operation, _clock);
    }
}
