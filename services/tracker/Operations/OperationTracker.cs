using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Evidence;
using Ipld;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Tracker.Operations;

/// <summary>
/// Decides which operation an item needs after its record has changed, the IPFS daemon has reported on it, or its retry is due. It does no
/// I/O. Queued and running operations are in the <see cref="Scheduler"/>, and all other items only in the index. Not thread-safe.
/// </summary>
public sealed class OperationTracker(IPinIndex index, TrackerOptions settings, uint generation = 0, ILogger? logger = null)
{
    /// <summary>Error of an operation that found the queue full, as in v1.1.6.</summary>
    public const string QueueFullError = "pin/unpin operation queue is full. Try increasing max_pin_queue_size";

    private readonly ILogger _logger = logger ?? NullLogger.Instance;
    private readonly RetryLimiter _retries = new(index, settings);

    /// <summary>The checks of the local copies.</summary>
    public CopyChecks Checks { get; } = new(index, settings);

    /// <summary>The only source of unpins.</summary>
    public DeletionChecks Deletions => field ??= new(index, settings, this, _logger);

    public SpareMarker Marks => field ??= new(index, settings, Deletions, Checks.Shared);

    public OperationScheduler Scheduler => field ??= new(index, settings, Results, Deletions, Checks);

    public PinsetSnapshot Snapshot => field ??= new(index, this, generation);

    public OmittedPins Omitted => field ??= new(index, Snapshot);

    public FetchPauses Pauses => field ??= new(index, this);

    public LossDoubts Doubts => field ??= new(index, this);

    public bool InSnapshot => Snapshot.IsRunning;

    private OperationResults Results => field ??= new(index, settings, Marks, Deletions, Checks, Omitted);

    /// <summary>Continues the pins that were queued or active when the last process ended.</summary>
    public void Load(DateTimeOffset now)
    {
        Checks.Restarted(now);
        List<(Cid Cid, DateTimeOffset Since, int Attempts, bool Priority, QueueFacts Facts)> found = [];
        for (Cid? after = null; index.Page(TrackedPinState.PinQueued, after, 1000) is { Count: > 0 } page; after = page[^1].Cid)
        {
            found.AddRange(page.Where(static pin => !pin.IsPaused)
                .Select(static pin => (pin.Cid, pin.Since, pin.Attempts, pin.Priority, pin.Queueing)));
        }

        found.Sort(static (a, b) => a.Since.CompareTo(b.Since));
        foreach (var (cid, since, attempts, priority, facts) in found)
            Scheduler.Add(OperationType.Pin, cid, since, attempts, priority, facts);
        Scheduler.StartNext(now);
    }

    /// <summary>Takes the readings of both clocks. Call it before every other input.</summary>
    public void Advance(DateTimeOffset now, TimeSpan monotonic)
    {
        Scheduler.Advance(monotonic);
        if (!Checks.Advance(now, monotonic))
            return;
        Scheduler.EndPauses(now);
        _retries.Restart();
    }

    /// <summary>Returns the status of one CID according to the index.</summary>
    public PinStatus View(Cid cid) => ActiveOperations.GetStatus(index.TryGet(cid, out var pin) ? pin : null, Scheduler.Find(cid));

    /// <summary>An entry of the pinset was written.</summary>
    public void Track(PinsetEntry wanted, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(wanted);
        index.TryGet(wanted.Cid, out var before);
        var operation = Scheduler.Find(wanted.Cid);
        Deletions.Void(wanted.Cid);
        var isChosen = wanted.IsChoosable && before is { IsAllocated: true };
        if ((wanted.ShouldBePinnedHere || isChosen) && wanted.Kind != PinsetEntryType.Meta)
            TrackHeld(wanted, before, operation, now);
        else
            TrackNotHeld(wanted, before, operation, now);
        Scheduler.StartNext(now);
    }

    /// <summary>Handles a removed entry of the pinset. Every peer whose IPFS daemon may have it marks it as spare.</summary>
    /// <param name="cid">The content.</param>
    /// <param name="now">The current time.</param>
    /// <param name="wasRemote">Whether it was allocated to others.</param>
    public void Untrack(Cid cid, DateTimeOffset now, bool wasRemote = false)
    {
        index.TryGet(cid, out var before);
        var operation = Scheduler.Find(cid);
        Deletions.Void(cid);
        if (before is { State: TrackedPinState.Sharded, MayBePinned: false })
        {
            index.Replace(before, null);
        }
        else if (before is null && wasRemote && !InSnapshot && index.Omissions.UncheckedFrom is null)
        {
            // Only a pin made by hand since the last write of the record can be there. The lookup drops the mark if there is none.
            if (Omitted.TryAcquireSingleRequest(now))
            {
                Marks.MarkRemoved(null, cid, now);
                Scheduler.Add(OperationType.Lookup, cid, now);
            }
        }
        else
        {
            Scheduler.Cancel(operation, now);
            Marks.MarkRemoved(before, cid, now);
        }

        Scheduler.StartNext(now);
    }

    /// <summary>Handles a removal that may be a repeated one: it counts only for the pin that was submitted at that time.</summary>
    public void UntrackIfSame(Cid cid, DateTimeOffset created, DateTimeOffset now)
    {
        if (index.TryGet(cid, out var pin) && pin.InPinset && pin.Created == created)
            Untrack(cid, now);
    }

    /// <summary>Handles a pin of other peers that the search has found. It is checked, because the listing may be outdated.</summary>
    public void Found(PinsetEntry entry, DateTimeOffset now)
    {
        if (!Omitted.IsSearchValid || index.TryGet(entry.Cid, out _))
            return;
        QueueLookup(null, Row(entry, null, TrackedPinState.Remote, now) with { NeededVersions = [] }, now);
        Scheduler.StartNext(now);
    }

    /// <summary>Handles a pin of other peers that was just made here. The search skips it if it has a row, as an update does.</summary>
    public void NoteOffered(Cid cid, DateTimeOffset now)
    {
        Omitted.NoteOmitted(0);
        if (index.TryGet(cid, out var pin) && pin is { State: TrackedPinState.Remote } or { IsKeptWithoutPin: true })
            RestartLookup(pin, pin with { State = TrackedPinState.Remote }, now);
    }

    /// <summary>Keeps the stored blocks of a pin of other peers that cannot be made here, until its holders confirm copies.</summary>
    public void KeepWithoutPin(PinsetEntry entry, DateTimeOffset now)
    {
        if (!index.TryGet(entry.Cid, out var pin))
            RestartLookup(null, Row(entry, null, TrackedPinState.Remote, now) with { NeededVersions = [], MayBeLost = true }, now);
        else if (pin.State == TrackedPinState.Remote)
            RestartLookup(pin, pin with { MayBeLost = true }, now);
    }

    /// <summary>Queues a failed or missing item again, also a failed unpin, which v1.1.6 cannot. Returns false if there is nothing to do.</summary>
    public bool Recover(Cid cid, DateTimeOffset now)
    {
        if (Scheduler.IsBusy(cid) || !index.TryGet(cid, out var pin) || pin.IsPaused || !Requeue(pin, now))
            return false;
        Scheduler.StartNext(now);
        return true;
    }

    /// <summary>
    /// Applies the pin status of a CID in the IPFS daemon at the time <paramref name="asOf"/>. Ignored if the item has changed since, or a request for it is active. A
    /// queued pin that the IPFS daemon has already is completed.
    /// </summary>
    public void Observe(Cid cid, IpfsPinStatus kind, DateTimeOffset asOf, DateTimeOffset now)
    {
        if (!index.TryGet(cid, out var pin) || pin.HasChangedAfter(asOf, now))
            return;
        if (Scheduler.Find(cid) is { } operation)
        {
            if (operation is not { Kind: OperationType.Pin, Running: false, WasBlocked: false } || !pin.IsSatisfiedBy(kind))
                return;
            Scheduler.Cancel(operation, now);
            Results.MarkPinned(pin, 0, now, now, pin.Route);
            Scheduler.StartNext(now);
            return;
        }

        // The fetch may have completed just as it was paused.
        if (pin.IsPaused && pin.IsSatisfiedBy(kind))
            Pauses.Resume(cid, now);

        // A retained copy counts only while it is pinned. The lookup that becomes due also finds a pin of another type.
        if (pin is { State: TrackedPinState.Retained, IsDamaged: false } && pin.IsSatisfiedBy(kind) != pin.HasCopy)
        {
            Deletions.Void(cid);
            index.Replace(pin, pin with { State = TrackedPinState.Remote, MayBePinned = true, MayBeLost = true, RetryAt = now });
        }

        var state = pin.IsSatisfiedBy(kind) ? TrackedPinState.Pinned : TrackedPinState.UnexpectedlyUnpinned;
        if (!pin.RequiresVerification || state == pin.State)
            return;
        var row = pin with { State = state, Since = now, RetryAt = null, Stage = pin.MayBeWider ? SpareStage.Due : SpareStage.None };
        if (row is { State: TrackedPinState.Pinned, MayBeWider: true })
            Marks.MarkNarrowed(pin, row, now);
        else
            index.Replace(pin, state == TrackedPinState.Pinned ? row : row with { RetryAt = now + settings.LostPinDelay });
    }

    /// <summary>Handles the request of a peer that retains a copy. A failed pin is queued again, because that peer is a source.</summary>
    public CopyStatus ConfirmCopy(Cid cid, bool direct, DateTimeOffset now, StopTerms? stop = null)
    {
        var pin = InSnapshot ? null : View(cid).Pin;
        if (pin is { State: TrackedPinState.PinError, IsDamaged: false } && (now - pin.Since).Duration() >= settings.Backoff(pin.Attempts))
            Recover(cid, now);
        return ConfirmationRule.Judge(pin, direct, stop, Checks, settings, now);
    }

    /// <summary>Time has passed: retries become due, cancelled requests are no longer waited for.</summary>
    public void Tick(DateTimeOffset now)
    {
        _retries.Step(now);
        foreach (var pin in Scheduler.Tick(now) ? index.DueForRetry(now, 500) : [])
        {
            if (pin.Spare is SpareKind.Removed or SpareKind.Narrowed)
                Marks.OnDue(pin, now);
            else if (Scheduler.IsBusy(pin.Cid) || !Requeue(pin, now))
                index.Replace(pin, pin with { RetryAt = pin.MayBePinned ? now + settings.Backoff(pin.Attempts) : null });
        }

        Scheduler.StartNext(now);
    }

    private void TrackHeld(PinsetEntry wanted, TrackedPin? before, Operation? operation, DateTimeOffset now)
    {
        var doubt = Doubts.Judge(wanted, before, now);
        var row = Row(wanted, before, TrackedPinState.PinQueued, now) with
        {
            MayBeLost = doubt != LossDoubt.None,
            Queueing = GetFacts(wanted, before) with { IsLateHolder = doubt == LossDoubt.LateHolder },
        };

        // A recursive fetch may take days or never end, so a direct pin does not wait for it. It may succeed before it is interrupted.
        var fetchesTooMuch = row is { Kind: PinsetEntryType.Data, MaxDepth: 0 }
            && operation is { Kind: OperationType.Pin, Running: true, StartedDepth: not 0 };
        var isNarrowed = row is { Kind: PinsetEntryType.Data, MaxDepth: 0 }
            && (fetchesTooMuch || MayHaveAllBlocks(before) || before is { InPinset: false, MaxDepth: not 0 });
        if (isNarrowed || before is { MayBeWider: true })
            row = row with { Stage = SpareStage.Due };
        if (before is null && wanted.IsListed)
        {
            index.Replace(null, WithStateOfCopy(row with { IsCheckUrgent = Checks.SpansRestart(row, now) }));
            return;
        }

        if (operation is { Kind: OperationType.Pin } && !fetchesTooMuch
            && Invariant.Holds(before is { State: TrackedPinState.PinQueued }, "a pin operation has a queued row", wanted.Cid, _logger))
        {
            // Not queued again: only the options are swapped in. A running request that was sent with another depth is repeated.
            operation.RestartRequired = operation.Running && operation.StartedDepth != wanted.MaxDepth;
            index.Replace(before, row with { Since = before!.Since, Attempts = before.Attempts, Priority = before.Priority });
            Scheduler.Renew(operation, row.Queueing, now);
            return;
        }

        if (operation is null && isNarrowed && before is { State: TrackedPinState.Pinned })
        {
            Marks.MarkNarrowed(before, row with { Since = before.Since }, now);
            return;
        }

        if (operation is null && before is not null && (FetchPauses.Continues(before, row)
            || (IsUnchanged(before, wanted) && (InSnapshot || before.IsDamaged || IsReallocation(before, wanted)))))
        {
            if (wanted.IsMoving)
                Checks.Life.ForgetPresence(before);
            index.Replace(before, row with
            {
                State = before.State, Since = before.Since, Attempts = before.Attempts, Priority = before.Priority,
                Error = before.Error, RetryAt = before.RetryAt, Verification = before.Verification,
                NeededVersions = before.RequiresVerification ? [] : row.NeededVersions, LacksSpace = before.LacksSpace,
            });
            return;
        }

        Scheduler.Cancel(operation, now);
        QueuePin(before, row, before is { State: TrackedPinState.PinError } ? before.Attempts : 0, now);
    }

    /// <summary>A first fetch stays one when other holders change, so only a peer that has just become a holder makes a repair.</summary>
    private static QueueFacts GetFacts(PinsetEntry wanted, TrackedPin? before)
    {
        var facts = before?.State switch
        {
            TrackedPinState.PinQueued or TrackedPinState.PinError => before.Queueing,
            TrackedPinState.Pinned => default,
            TrackedPinState.UnexpectedlyUnpinned => new() { IsRepair = true },
            _ => new QueueFacts { IsRepair = wanted.IsMoving || wanted.DropsHolder || wanted.AddsHolder },
        };
        return facts with { Owner = wanted.Owner, OtherOwners = wanted.OtherOwners, Source = wanted.Source, IsMoving = wanted.IsMoving };
    }

    /// <summary>Tracks an item that is allocated to others, or a meta pin.</summary>
    private void TrackNotHeld(PinsetEntry wanted, TrackedPin? before, Operation? operation, DateTimeOffset now)
    {
        var isMeta = wanted.Kind == PinsetEntryType.Meta;
        if (!isMeta && before is null && wanted is { PinUpdate: null, Ancestry: null } && !Scheduler.IsEnding(wanted.Cid)
            && !Omitted.TryAcquireSingleRequest(now))
        {
            Omitted.NoteOmitted(wanted.Sequence);
            return;
        }

        // Shards hold all blocks of their file, and no peer would ever confirm the root for an earlier version that waits for it.
        var row = isMeta
            ? Row(wanted, before, TrackedPinState.Sharded, now) with { NeededVersions = [] }
            : Row(wanted, before, TrackedPinState.Remote, now);
        Scheduler.Cancel(operation, now);

        // An add may have pinned the content before it wrote the record again. A meta pin was never pinned.
        var wasAbsent = before is { State: TrackedPinState.Remote or TrackedPinState.Sharded, MayBePinned: false }
            and { KeepsRecursivePin: false };
        var stage = MayHaveAllBlocks(before) ? SpareStage.Due : SpareStage.None;
        if (!isMeta && operation is null && before is { HasCopy: true } && (before.MaxDepth != 0 || wanted.MaxDepth == 0))
            Marks.MarkMoved(before, wanted.MaxDepth == 0 ? row with { Stage = stage } : row);
        else if (isMeta ? wasAbsent || before is null : wasAbsent && InSnapshot)
            Omitted.StoreOrOmit(before, row);
        else if (!isMeta && (before is { HasCopy: true } || HasLostPin(before)))
            QueueLookup(before, row with { MayBeLost = true, Stage = stage }, now);
        else
            QueueLookup(before, row, now);
    }

    private static bool IsUnchanged(TrackedPin before, PinsetEntry wanted) =>
        before.State is TrackedPinState.Pinned or TrackedPinState.UnexpectedlyUnpinned or TrackedPinState.PinError &&
        before.MaxDepth == 0 == (wanted.MaxDepth == 0);

    private TrackedPin Row(PinsetEntry wanted, TrackedPin? before, TrackedPinState state, DateTimeOffset since) => WithCopy(new()
    {
        Cid = wanted.Cid,
        State = state,
        Since = since,
        Generation = Snapshot.Generation,
        Kind = wanted.Kind,
        MaxDepth = wanted.MaxDepth,
        PinUpdate = wanted.PinUpdate,
        Ancestry = wanted.Ancestry ?? before?.Ancestry,
        NeededVersions = index.GetNeededVersions(before, wanted),
        Created = wanted.Created,
        Details = wanted.Details,
    }, before);

    /// <summary>Queues a row again by what it failed at.</summary>
    internal bool Requeue(TrackedPin pin, DateTimeOffset now)
    {
        switch (pin.State)
        {
            case TrackedPinState.PinError when pin.IsDamaged:
                return Checks.RequestCheck(pin.Cid);
            case TrackedPinState.PinError:
            case TrackedPinState.PinQueued when pin.IsPaused:
                QueuePin(pin, pin, pin.Attempts, now);
                return true;
            case TrackedPinState.UnexpectedlyUnpinned:
                QueuePin(pin, WithoutCopy(pin) with { MayBeLost = true, Queueing = new() { IsRepair = true } }, 0, now);
                return true;
            case TrackedPinState.UnpinError:
                Marks.OnDue(pin, now);
                return true;
            case TrackedPinState.Remote or TrackedPinState.Sharded
                when pin is { MayBePinned: true, RetryAt: not null } && Scheduler.HasRoomForLookup:
                index.Replace(pin, pin with { RetryAt = now + settings.Backoff(pin.Attempts) });
                Scheduler.Add(OperationType.Lookup, pin.Cid, now, pin.Attempts);
                return true;
            default:
                return false;
        }
    }

    private void QueuePin(TrackedPin? before, TrackedPin row, int attempts, DateTimeOffset now)
    {
        var searchTime = before is { State: TrackedPinState.PinError } or { IsPaused: true } ? before.GetSearchTime(now) : TimeSpan.Zero;
        var facts = row.Queueing with { SearchTime = searchTime, IsBetweenSearches = false, PausedBytes = 0 };
        var priority = now - row.Created < settings.PriorityPinMaxAge && attempts <= settings.PriorityPinMaxRetries;
        var queued = row with
        {
            State = TrackedPinState.PinQueued, Since = now, Attempts = attempts, Priority = priority, Error = string.Empty,
            RetryAt = null, MayBePinned = false, Queueing = facts,
        };
        if (!Scheduler.HasRoomForPin(priority, facts))
        {
            index.Replace(before, queued with
            {
                State = TrackedPinState.PinError, Error = QueueFullError, LacksSpace = false, RetryAt = now + settings.Backoff(attempts),
            });
            return;
        }

        index.Replace(before, queued);
        Scheduler.Add(OperationType.Pin, row.Cid, now, attempts, priority, facts, PieceStatus.IsPiece(row.Details.Span));
    }

    /// <summary>A lookup that is running may have been answered before the change.</summary>
    private void RestartLookup(TrackedPin? before, TrackedPin row, DateTimeOffset now)
    {
        Deletions.Void(row.Cid);
        Scheduler.Cancel(Scheduler.Find(row.Cid), now);
        QueueLookup(before, row, now);
        Scheduler.StartNext(now);
    }

    private void QueueLookup(TrackedPin? before, TrackedPin row, DateTimeOffset now)
    {
        // Due once more by itself, so that neither a restart nor a full queue loses it.
        index.Replace(before, row with { MayBePinned = true, RetryAt = now + settings.Backoff(1) });
        if (Scheduler.HasRoomForLookup)
            Scheduler.Add(OperationType.Lookup, row.Cid, now);
    }
}
