namespace Cluster.Tracker.Operations;

// Operations while the IPFS daemon is away or collects garbage.
public sealed partial class OperationScheduler
{
    private readonly DateTimeOffset[] _nextProbe = new DateTimeOffset[AllGroups.Length];
    private DateTimeOffset? _pausedUntil;
    private DateTimeOffset _retriesFrom;
    private bool _collectingGarbage;

    /// <summary>Whether the IPFS daemon is known to be away.</summary>
    public bool IsDaemonAway { get; private set; }

    /// <summary>
    /// Handles the loss of the IPFS daemon. Queued operations wait for its return. Only one of each type is tried now and then, so that its error tells users the
    /// reason.
    /// </summary>
    public void DaemonLost(DateTimeOffset now)
    {
        if (IsDaemonAway)
            return;
        IsDaemonAway = true;

        // Now already: a probe may complete a pin before the return is reported, and would hide the time of the outage.
        checks.Restarted(now);
        _pausedUntil = _nextStallCheck = null;
        Array.Fill(_nextProbe, now);
        StartNext(now);
    }

    /// <summary>
    /// Handles the return of the IPFS daemon: queued operations start, failed ones are retried shortly after. Active requests are sent again, because their
    /// connections may have broken unnoticed.
    /// </summary>
    public void DaemonReturned(DateTimeOffset now)
    {
        checks.Restarted(now);
        if (IsDaemonAway)
        {
            IsDaemonAway = false;
            _retriesFrom = now + settings.UnavailableRetryDelay;
            foreach (var operation in _running.Values.ToArray())
            {
                if (!operation.Cancelled)
                    SendAgain(operation, now);
                if (operation.Kind != OperationType.Pin)
                    Interrupt(operation, now);
            }
        }

        _pausedUntil = null;
        StartNext(now);
    }

    /// <summary>Handles the begin or end of a garbage collection. The IPFS daemon does not pin meanwhile.</summary>
    public void CollectingGarbage(bool running, DateTimeOffset now)
    {
        if (running == _collectingGarbage)
            return;
        _collectingGarbage = running;
        _nextStallCheck = null;
        foreach (var operation in _running.Values)
            operation.ProgressAt = now;
        StartNext(now);
    }

    /// <summary>Time of the next start that is delayed; null if none is.</summary>
    private DateTimeOffset? NextDelayedStart
    {
        get
        {
            if (!_connected || _collectingGarbage)
                return null;
            if (!IsDaemonAway)
            {
                if (_pausedUntil is not null)
                    return Array.Exists(_slots, static slots => slots.Queued > 0) ? _pausedUntil : null;
                // Without a pause only a burst leaves places free.
                return FindOwner(SlotGroup.Pins) is not null ? Earlier(_nextBurstStart, _burstEnd) : null;
            }

            DateTimeOffset? next = null;
            foreach (var group in AllGroups)
            {
                if (!IsHeld(group) && QueuedOf(group) > 0 && HasFreeSlot(group) && !(next <= _nextProbe[(int)group]))
                    next = _nextProbe[(int)group];
            }

            return next;
        }
    }

    private bool IsHeld(SlotGroup group) => UnpinsPaused && group is SlotGroup.Unpins or SlotGroup.Lookups;

    /// <summary>Starts one operation of each group whose time has come.</summary>
    private void StartProbes(DateTimeOffset now)
    {
        foreach (var group in AllGroups)
        {
            // An unpin whose permit has expired does not start, and must not use up the probe.
            while (!IsHeld(group) && now >= _nextProbe[(int)group] && HasFreeSlot(group) && SlotsOf(group).FindNext() is { } owner)
            {
                var operation = SlotsOf(group).Dequeue(owner, _clock);
                Start(operation, now);
                if (operation.Running)
                    _nextProbe[(int)group] = now + settings.ProbeInterval;
            }
        }
    }

    /// <summary>
    /// Ends a running request, and queues its operation at the front, or at the end of the searches. The try does not count.
    /// </summary>
    private void SendAgain(Operation operation, DateTimeOffset now, bool isSearch = false)
    {
        Cancel(operation, now);
        var again = Add(
            operation.Kind, operation.Cid, operation.Since, operation.Attempts - 1, operation.Priority,
            operation.Facts with { SearchTime = GetSearchTime(operation) }, operation.IsExpedited, isSearch);
        (again.Permit, again.Route, again.LostTurns) = (operation.Permit, operation.Route, operation.LostTurns);
        again.KnownBlocks = isSearch ? Math.Max(operation.Blocks, operation.KnownBlocks) : 0;
    }
}
