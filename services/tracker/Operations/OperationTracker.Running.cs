using System.Diagnostics.CodeAnalysis;
using Cluster.Tracker.Deletion;
using Ipld;

namespace Cluster.Tracker.Operations;

/// <summary>Kinds of failed requests to the IPFS daemon.</summary>
public enum RequestFailureKind
{
    /// <summary>The IPFS daemon returned an error.</summary>
    Refused,

    /// <summary>The IPFS daemon does not respond, is stopping or restarting.</summary>
    DaemonAway,

    /// <summary>The content could not be found in time.</summary>
    NoProgress,

    /// <summary>The connector returned the request without a result, although it was not cancelled.</summary>
    Returned,

    /// <summary>A pin that could only join a batch needs a request of its own.</summary>
    NotBatched,

    /// <summary>The IPFS daemon has no room for the content.</summary>
    NoSpace,
}

public sealed partial class OperationTracker
{
    // A connector or IPFS daemon that stops interrupts its requests; an error that repeats itself is one that the user must see.
    private const int MaxRequeues = 3;

    private readonly BatchWindow _batchWindow = new();
    private DateTimeOffset _burstEnd;
    private DateTimeOffset _nextBurstStart;

    /// <summary>Handles a burst of changes of the pinset, which ends at the given time unless more follow.</summary>
    public void BurstUntil(DateTimeOffset end) => _burstEnd = end;

    /// <summary>Handles a new connection to the connector.</summary>
    public void Connected(DateTimeOffset now)
    {
        _connected = true;
        StartNext(now);
    }

    /// <summary>Handles the loss of the connection to the connector: active requests are queued again, at the front, without counting an attempt.</summary>
    public void Disconnected()
    {
        _connected = false;
        foreach (var operation in _running.Values.OrderByDescending(o => o.Id).ToArray())
        {
            Release(operation);
            if (!operation.Cancelled)
                Requeue(operation).EnqueueFirst(operation);
        }
    }

    /// <summary>Returns the CID of a running operation.</summary>
    public Cid? FindRunning(ulong id) => _running.TryGetValue(id, out var operation) ? operation.Cid : null;

    /// <summary>A request succeeded. <paramref name="found"/> is the result of a <see cref="StartCheck"/> or of a refused unpin.</summary>
    public void Completed(ulong id, DateTimeOffset now, IpfsPinStatus found = IpfsPinStatus.Unpinned)
    {
        if (!TryGetRunning(id, out var operation))
            return;
        Release(operation);
        if (!operation.Cancelled)
            Complete(operation, found, now);
        StartNext(now);
    }

    /// <summary>A request failed.</summary>
    public void Failed(ulong id, string error, RequestFailureKind kind, DateTimeOffset now)
    {
        if (!TryGetRunning(id, out var operation))
            return;
        Release(operation);
        if (operation.IsBatchOnly)
            _batchWindow.Close(_runningOf[(int)OperationType.Pin]);
        if (kind == RequestFailureKind.DaemonAway && !IsDaemonAway)
            _pausedUntil = now + settings.ProbeInterval;
        if (operation.Cancelled)
        {
            // Its end was all that mattered.
        }
        else if (kind == RequestFailureKind.NotBatched && operation.IsBatchOnly)
        {
            Requeue(operation).EnqueueFirst(operation);
        }
        else if (kind == RequestFailureKind.Returned && ++operation.Returned <= MaxRequeues)
        {
            Requeue(operation).Enqueue(operation);
        }
        else if (kind == RequestFailureKind.DaemonAway && !operation.StartedWhileAway && ++operation.Returned <= MaxRequeues)
        {
            Requeue(operation).EnqueueFirst(operation);
        }
        else if (operation.RestartRequired)
        {
            operation.RestartRequired = false;
            operation.Running = false;
            QueueOf(operation).Enqueue(operation);
        }
        else
        {
            Fail(operation, error, kind, now);
        }

        StartNext(now);
    }

    private void Complete(Operation operation, IpfsPinStatus found, DateTimeOffset now)
    {
        if (operation.RestartRequired)
        {
            operation.RestartRequired = false;
            operation.Running = false;
            QueueOf(operation).Enqueue(operation);
            return;
        }

        Forget(operation);
        if (!index.TryGet(operation.Cid, out var pin))
            return;
        switch (operation.Kind)
        {
            case OperationType.Pin:
                // A record that is only written again fetches nothing, and its copy keeps the route.
                var route = operation is { Blocks: 0, Route: 0 } ? pin.Route : operation.Route;
                MarkPinned(pin, operation.Bytes, operation.Since, now, route);
                break;
            case OperationType.Unpin when found is IpfsPinStatus.Recursive or IpfsPinStatus.Direct:
                // An upload has voided the check. The next review begins another one.
                index.Replace(pin, pin.InPinset ? pin : pin with { State = TrackedPinState.Deferred });
                break;
            case OperationType.Unpin when operation.Permit!.Check.Kind == SpareKind.Narrowed:
                index.Replace(pin, WithStateOfCopy(pin with { Stage = SpareStage.None, RetryAt = null }));
                break;
            default:
                NotePresence(pin, found, isDeleted: operation.Kind == OperationType.Unpin);
                break;
        }
    }

    /// <summary>Stores what the IPFS daemon has of an item that is not allocated here.</summary>
    private void NotePresence(TrackedPin pin, IpfsPinStatus found, bool isDeleted)
    {
        var isPinned = found is IpfsPinStatus.Recursive or IpfsPinStatus.Direct;
        if (!pin.InPinset)
        {
            index.Replace(pin, isPinned ? pin : null);
            Deletions.Enqueue(pin.Cid);
            return;
        }

        var row = (pin.IsSatisfiedBy(found) ? pin : WithoutCopy(pin)) with
        {
            // A retained row describes the copy, so that a root block does not count as all of a recursive pin.
            MaxDepth = found == IpfsPinStatus.Direct ? 0 : pin.MaxDepth,
            MayBePinned = false,
            RetryAt = null,
            Attempts = 0,
            Error = string.Empty,
            IpfsUnavailable = false,

            // The blocks may have outlived their pin. The row keeps them from a garbage collection until the rule lets them go.
            MayBeLost = pin.MayBeLost && !isPinned && !isDeleted,
        };
        if (pin.State == TrackedPinState.Sharded)
            index.Replace(pin, row with { MayBePinned = isPinned });
        else if (isPinned || row.MayBeLost)
            Marks.MarkMoved(pin, row);
        else
            StoreOrOmit(pin, row with { State = TrackedPinState.Remote });
    }

    private void Fail(Operation operation, string error, RequestFailureKind kind, DateTimeOffset now)
    {
        Forget(operation);
        if (!index.TryGet(operation.Cid, out var pin))
            return;
        if (operation.Kind == OperationType.Lookup && !pin.InPinset)
        {
            // The mark stays, and its unpin shows the error if that lasts.
            Deletions.Enqueue(pin.Cid);
            return;
        }

        var failed = pin with
        {
            State = pin.State switch
            {
                TrackedPinState.PinQueued => TrackedPinState.PinError,
                TrackedPinState.UnpinQueued => TrackedPinState.UnpinError,
                var other => other,
            },
            Attempts = operation.Attempts,
            Priority = operation.Priority,
            Error = error,
            RetryAt = now + RetryDelay(operation, kind),
            IpfsUnavailable = kind == RequestFailureKind.DaemonAway,
            LacksSpace = kind == RequestFailureKind.NoSpace,
        };
        // A remote item stays as it is, with the error (13.2).
        index.Replace(pin, failed.State == pin.State ? failed : failed with { Since = now });
    }

    private TimeSpan RetryDelay(Operation operation, RequestFailureKind kind) => kind switch
    {
        RequestFailureKind.DaemonAway when IsDaemonAway => settings.UnavailableRetryDelay,
        RequestFailureKind.NoProgress => settings.SearchBackoff(operation.Attempts),
        _ => settings.Backoff(operation.Attempts),
    };

    private void Forget(Operation operation)
    {
        _byCid.Remove(operation.Cid);
        // After a burst: the room for a million operations is not needed for none.
        if (_byCid.Count == 0 && _byCid.Capacity > 8192)
            _byCid.TrimExcess();
    }

    /// <summary>Makes a running operation one that waits; the try does not count.</summary>
    private OperationQueue Requeue(Operation operation)
    {
        operation.Running = false;
        operation.RestartRequired = false;
        operation.Attempts--;
        return QueueOf(operation);
    }

    /// <summary>A request has ended, one way or another: its place is free, and so is its CID.</summary>
    private void Release(Operation operation)
    {
        _running.Remove(operation.Id);
        _active.Remove(operation);
        if (operation.Stalled)
            _stalled.Remove(operation);
        else
            _runningOf[(int)operation.Kind]--;
        operation.Stalled = false;
        if (!operation.Cancelled)
            return;
        _ending.Remove(operation.Cid);
        if (_byCid.TryGetValue(operation.Cid, out var next) && next.Waiting)
        {
            next.Waiting = false;
            QueueOf(next).EnqueueFirst(next);
        }
    }

    private void StartNext(DateTimeOffset now)
    {
        if (!_connected || _collectingGarbage || now < _pausedUntil)
            return;
        _pausedUntil = null;
        if (IsDaemonAway)
        {
            StartProbes(now);
            return;
        }

        foreach (var type in AllTypes)
        {
            var limit = type == OperationType.Pin && now >= _burstEnd ? _batchWindow.GetLimit(settings.ConcurrentPins) : settings.ConcurrentPins;
            if (IsHeld(type) || _runningOf[(int)type] >= limit || !MayStart(type, now))
                continue;
            while (_runningOf[(int)type] < limit && TryNext(type, out var operation))
                Start(operation, now);
        }

        ScheduleStallCheck(now);
    }

    /// <summary>During a burst the free places are filled at intervals, so that their pins share messages and requests.</summary>
    private bool MayStart(OperationType type, DateTimeOffset now)
    {
        if (type != OperationType.Pin || now >= _burstEnd || QueuedOf(type) == 0)
            return true;
        if (now < _nextBurstStart)
            return false;
        _nextBurstStart = now + settings.BurstStartInterval;
        return true;
    }

    private bool TryNext(OperationType type, out Operation operation) => type switch
    {
        OperationType.Pin => TryNextPin(out operation),
        OperationType.Unpin => _unpins.TryDequeue(out operation),
        _ => _lookups.TryDequeue(out operation),
    };

    /// <summary>Priority pins first, but every so often the normal queue has its turn: v1.1.6 lets it starve.</summary>
    private bool TryNextPin(out Operation operation)
    {
        if (_normal.Count > 0 && (_priority.Count == 0 || _priorityStartsSinceNormal >= settings.PriorityShare - 1))
        {
            _priorityStartsSinceNormal = 0;
            return _normal.TryDequeue(out operation);
        }

        _priorityStartsSinceNormal++;
        return _priority.TryDequeue(out operation);
    }

    private void Start(Operation operation, DateTimeOffset now)
    {
        if (!index.TryGet(operation.Cid, out var pin)
            || (operation.Kind == OperationType.Unpin && !Deletions.IsValid(operation.Permit, pin, now)))
        {
            _byCid.Remove(operation.Cid);
            Deletions.Enqueue(operation.Cid);
            return;
        }

        operation.Running = true;
        operation.Attempts++;
        operation.Since = operation.ProgressAt = now;
        operation.StartedWhileAway = IsDaemonAway;
        operation.StartedDepth = pin.MaxDepth;
        operation.IsBatchOnly = _runningOf[(int)operation.Kind] >= settings.ConcurrentPins;
        _running.Add(operation.Id, operation);
        _active.Add(operation);
        _runningOf[(int)operation.Kind]++;
        _actions.Add(operation.Kind switch
        {
            OperationType.Pin => new StartPin(operation.Id, pin, operation.IsBatchOnly),
            OperationType.Unpin => new StartUnpin(operation.Id, pin.Cid, pin is { InPinset: true, MaxDepth: 0 }, operation.Permit!),
            _ => new StartCheck(operation.Id, pin.Cid),
        });
    }

    private bool TryGetRunning(ulong id, [NotNullWhen(true)] out Operation? operation) => _running.TryGetValue(id, out operation);
}
