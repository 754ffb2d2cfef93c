using Cluster.Tracker.Deletion;
using Ipld;

namespace Cluster.Tracker.Operations;

// How operations get into their queues, and out of them before their turn.
public sealed partial class OperationTracker
{
    /// <summary>Queues a row again by what it failed at.</summary>
    private bool Requeue(TrackedPin pin, DateTimeOffset now)
    {
        switch (pin.State)
        {
            case TrackedPinState.PinError when pin.IsDamaged:
                return Checks.RequestCheck(pin.Cid);
            case TrackedPinState.PinError:
                QueuePin(pin, pin, pin.Attempts, now);
                return true;
            case TrackedPinState.UnexpectedlyUnpinned:
                QueuePin(pin, WithoutCopy(pin) with { MayBeLost = true }, 0, now);
                return true;
            case TrackedPinState.UnpinError:
                Marks.OnDue(pin, now);
                return true;
            case TrackedPinState.Remote or TrackedPinState.Sharded
                when pin is { MayBePinned: true, RetryAt: not null } && _lookups.Count < MaxLookups:
                index.Replace(pin, pin with { RetryAt = now + settings.Backoff(pin.Attempts) });
                Add(NewOperation(OperationType.Lookup, pin.Cid, pin.Attempts, false, now));
                return true;
            default:
                return false;
        }
    }

    private void QueuePin(TrackedPin? before, TrackedPin row, int attempts, DateTimeOffset now, ulong source = 0)
    {
        var priority = now - row.Created < settings.PriorityPinMaxAge && attempts <= settings.PriorityPinMaxRetries;
        var queued = row with
        {
            State = TrackedPinState.PinQueued, Since = now, Attempts = attempts, Priority = priority, Error = string.Empty,
            RetryAt = null, IpfsUnavailable = false, MayBePinned = false,
        };
        if ((priority ? _priority : _normal).Count >= settings.MaxPinQueueSize)
        {
            index.Replace(before, queued with
            {
                State = TrackedPinState.PinError, Error = QueueFullError, LacksSpace = false, RetryAt = now + settings.Backoff(attempts),
            });
            return;
        }

        index.Replace(before, queued);
        Add(NewOperation(OperationType.Pin, row.Cid, attempts, priority, now, source));
    }

    internal void QueueUnpin(TrackedPin pin, DeletionPermit permit, DateTimeOffset now)
    {
        var unpin = NewOperation(OperationType.Unpin, pin.Cid, pin.Attempts, false, now);
        unpin.Permit = permit;
        Add(unpin);
        StartNext(now);
    }

    private void QueueLookup(TrackedPin? before, TrackedPin row, DateTimeOffset now)
    {
        // Due once more by itself, so that neither a restart nor a full queue loses it.
        index.Replace(before, row with { MayBePinned = true, RetryAt = now + settings.Backoff(1) });
        if (_lookups.Count < MaxLookups)
            Add(NewOperation(OperationType.Lookup, row.Cid, 0, false, now));
    }

    private Operation NewOperation(OperationType kind, Cid cid, int attempts, bool priority, DateTimeOffset since, ulong source = 0) =>
        new(++_lastId, kind, cid, source) { Attempts = attempts, Priority = priority, Since = since };

    private void Add(Operation operation)
    {
        _byCid[operation.Cid] = operation;
        operation.Waiting = operation.WasBlocked = _ending.ContainsKey(operation.Cid);
        if (!operation.Waiting)
            QueueOf(operation).Enqueue(operation);
    }

    /// <summary>
    /// Cancels the operation of a CID; the next one waits for its end. A running unpin is not interrupted: the IPFS daemon might still execute it, after the pin that
    /// replaces it.
    /// </summary>
    private void Cancel(Operation? operation, DateTimeOffset now)
    {
        if (operation is null)
            return;
        _byCid.Remove(operation.Cid);
        operation.Cancelled = true;
        if (operation.Running)
        {
            _active.Remove(operation);
            _ending[operation.Cid] = operation;
            if (operation.Kind == OperationType.Pin)
                Interrupt(operation, now);
        }
        else if (!operation.Waiting)
        {
            QueueOf(operation).OnCancelled();
        }
    }

    private void Interrupt(Operation operation, DateTimeOffset now)
    {
        _cancelled.Enqueue((now, operation));
        _actions.Add(new CancelOperation(operation.Id));
    }

    private void MarkPinned(TrackedPin pin, long bytes, DateTimeOffset startedAt, DateTimeOffset now, Contracts.V1.FetchRoute route)
    {
        var isUrgent = pin.IsCheckUrgent || Checks.SpansRestart(pin, startedAt);
        var size = pin.Size > 0 ? pin.Size : bytes;
        var row = WithStateOfCopy(pin with { Since = now, Size = size, IsCheckUrgent = isUrgent, Route = route });
        if (row is { State: TrackedPinState.Pinned, MaxDepth: 0, Stage: SpareStage.Due })
            Marks.MarkNarrowed(pin, row, now);
        else
            index.Replace(pin, row);
        Deletions.EnqueueEarlierVersions(pin);
    }

    private OperationQueue QueueOf(Operation operation) => operation.Kind switch
    {
        OperationType.Unpin => _unpins,
        OperationType.Lookup => _lookups,
        _ => operation.Priority ? _priority : _normal,
    };
}
