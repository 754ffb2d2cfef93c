namespace Cluster.Tracker.Operations;

// Operations while the IPFS daemon is away or collects garbage.
public sealed partial class OperationScheduler
{
    private readonly DateTimeOffset[] _nextProbe = new DateTimeOffset[3];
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
                    return _priority.Count + _normal.Count + _unpins.Count + _lookups.Count > 0 ? _pausedUntil : null;
                // Without a pause only a burst leaves places free.
                return QueuedOf(OperationType.Pin) > 0 && _runningOf[(int)OperationType.Pin] < settings.ConcurrentPins
                    ? Earlier(_nextBurstStart, _burstEnd)
                    : null;
            }

            DateTimeOffset? next = null;
            foreach (var type in AllTypes)
            {
                if (!IsHeld(type) && QueuedOf(type) > 0 && _runningOf[(int)type] < settings.ConcurrentPins && !(next <= _nextProbe[(int)type]))
                    next = _nextProbe[(int)type];
            }

            return next;
        }
    }

    private static ReadOnlySpan<OperationType> AllTypes => [OperationType.Pin, OperationType.Unpin, OperationType.Lookup];

    private bool IsHeld(OperationType type) => UnpinsHeld && type != OperationType.Pin;

    private int QueuedOf(OperationType type) => type switch
    {
        OperationType.Pin => _priority.Count + _normal.Count,
        OperationType.Unpin => _unpins.Count,
        _ => _lookups.Count,
    };

    /// <summary>Starts one operation of each type whose time has come.</summary>
    private void StartProbes(DateTimeOffset now)
    {
        foreach (var type in AllTypes)
        {
            // An unpin whose permit has expired does not start, and must not use up the probe.
            while (!IsHeld(type) && now >= _nextProbe[(int)type] && _runningOf[(int)type] < settings.ConcurrentPins
                && TryNext(type, out var operation))
            {
                Start(operation, now);
                if (operation.Running)
                    _nextProbe[(int)type] = now + settings.ProbeInterval;
            }
        }
    }

    private void SendAgain(Operation operation, DateTimeOffset now)
    {
        Cancel(operation, now);
        var again = Add(operation.Kind, operation.Cid, operation.Since, operation.Attempts - 1, operation.Priority, operation.Source);
        again.Permit = operation.Permit;
    }
}
