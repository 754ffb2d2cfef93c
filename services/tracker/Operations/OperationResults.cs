using Cluster.Tracker.Deletion;
using Cluster.Tracker.Evidence;

namespace Cluster.Tracker.Operations;

/// <summary>Writes the result of an operation into its row. Not thread-safe.</summary>
public sealed class OperationResults(
    IPinIndex index, TrackerOptions settings, SpareMarker marks, DeletionChecks deletions, CopyChecks checks, OmittedPins omitted)
{
    internal void Complete(Operation operation, IpfsPinStatus found, DateTimeOffset now)
    {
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
                NotePresence(pin, found, isDeleted: operation.Kind == OperationType.Unpin, now);
                break;
        }
    }

    internal void Fail(Operation operation, string error, RequestFailureKind kind, bool isDaemonAway, DateTimeOffset now)
    {
        if (!index.TryGet(operation.Cid, out var pin))
            return;
        if (operation.Kind == OperationType.Lookup && !pin.InPinset)
        {
            // The mark stays, and its unpin shows the error if that lasts.
            deletions.Enqueue(pin.Cid);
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
            RetryAt = now + RetryDelay(operation, kind, isDaemonAway),
            LacksSpace = kind == RequestFailureKind.NoSpace,
            Queueing = pin.Queueing with
            {
                SearchTime = operation.Facts.SearchTime,
                IsBetweenSearches = kind is RequestFailureKind.NoProgress or RequestFailureKind.Refused,
            },
        };
        // A remote item stays as it is, with the error.
        index.Replace(pin, failed.State == pin.State ? failed : failed with { Since = now });
    }

    internal void MarkPinned(TrackedPin pin, long bytes, DateTimeOffset startedAt, DateTimeOffset now, Contracts.V1.FetchRoute route)
    {
        var isUrgent = pin.IsCheckUrgent || checks.SpansRestart(pin, startedAt);
        var size = pin.Size > 0 ? pin.Size : bytes;
        var row = WithStateOfCopy(pin with { Since = now, Size = size, IsCheckUrgent = isUrgent, Route = route });
        if (row is { State: TrackedPinState.Pinned, MaxDepth: 0, Stage: SpareStage.Due })
            marks.MarkNarrowed(pin, row, now);
        else
            index.Replace(pin, row.MaxDepth == 0 ? row : row with { Stage = SpareStage.None });
        checks.OnPinned(pin);
        deletions.EnqueueEarlierVersions(pin);
    }

    /// <summary>Stores what the IPFS daemon has of an item that is not allocated here.</summary>
    private void NotePresence(TrackedPin pin, IpfsPinStatus found, bool isDeleted, DateTimeOffset now)
    {
        var isPinned = found is IpfsPinStatus.Recursive or IpfsPinStatus.Direct;
        if (!pin.InPinset)
        {
            index.Replace(pin, isPinned ? pin : null);
            deletions.Enqueue(pin.Cid);
            return;
        }

        // The release of a direct pin leaves a recursive one alone.
        var isWider = pin is { MaxDepth: 0, State: not TrackedPinState.Sharded }
            && (found == IpfsPinStatus.Recursive || pin.Stage == SpareStage.Due);

        // A direct pin does not keep the blocks that an earlier recursive one has left.
        isPinned &= pin is not { MaxDepth: not 0, Stage: SpareStage.Due } || found == IpfsPinStatus.Recursive;
        var row = (pin.IsSatisfiedBy(found) ? pin : WithoutCopy(pin)) with
        {
            Stage = isWider ? SpareStage.Due : SpareStage.None,

            // A retained row describes the copy, so that a root block does not count as all of a recursive pin.
            MaxDepth = isPinned && found == IpfsPinStatus.Direct ? 0 : pin.MaxDepth,
            MayBePinned = false,
            RetryAt = null,
            Attempts = 0,
            Error = string.Empty,

            // The blocks may have outlived their pin. The row keeps them from a garbage collection until the rule lets them go.
            MayBeLost = pin.MayBeLost && !isPinned && !isDeleted,
        };

        // Blocks that have been without a pin are a new copy, for which no earlier hash counts. Its check also gives its size.
        if (isPinned && pin is { MayBeLost: true, Size: 0, CheckedAt: null })
            row = row with { Since = now, IsCheckUrgent = true };
        if (pin.State == TrackedPinState.Sharded)
            index.Replace(pin, row with { MayBePinned = isPinned });
        else if (isPinned || row.MayBeLost)
            marks.MarkMoved(pin, row);
        else
            omitted.StoreOrOmit(pin, row with { State = TrackedPinState.Remote });
    }

    private TimeSpan RetryDelay(Operation operation, RequestFailureKind kind, bool isDaemonAway) => kind switch
    {
        RequestFailureKind.DaemonAway when isDaemonAway => settings.UnavailableRetryDelay,
        RequestFailureKind.NoProgress => settings.SearchBackoff(operation.Attempts),
        _ => settings.Backoff(operation.Attempts),
    };
}
