using Cluster.Contracts.Api.V1;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker;

public sealed partial class PinTracker
{
    /// <summary>Number of moved or removed items that the deletion rule keeps, apart from those in their grace.</summary>
    public long RetainedCount => Count(TrackedPinState.Retained) + Count(TrackedPinState.Deferred);

    /// <summary>Has a copy checked at once. This is safe for any copy, because the check takes back one that is still wanted.</summary>
    public void MarkSpare(Cid cid) => ApplyInput(now =>
    {
        if (_index.TryGet(cid, out var pin) && pin is { HasCopy: true, Spare: null } && !_core.Scheduler.IsBusy(cid))
            _core.Marks.MarkRemoved(pin, cid, now, skipsGrace: true);
        else
            _core.Deletions.Enqueue(cid);
    });

    /// <inheritdoc cref="OperationTracker.ConfirmCopy"/>
    internal CopyStatus ConfirmCopy(Cid cid, bool direct, StopTerms? stop = null)
    {
        var status = CopyStatus.NotPinned;
        ApplyInput(now => status = _core.ConfirmCopy(cid, direct, now, stop));
        return status;
    }

    /// <summary>Applies an input to the core and commits it. Returns the default value after the tracker was disposed.</summary>
    internal T? Apply<T>(Func<OperationTracker, DateTimeOffset, T> input)
    {
        T? result = default;
        ApplyInput(now => result = input(_core, now));
        return result;
    }

    /// <inheritdoc cref="OperationScheduler.Expedite"/>
    internal void Expedite(IEnumerable<Cid> cids) => ApplyInput(now =>
    {
        foreach (var cid in cids)
        {
            // The upload may be that of another user than the one whose fetch is paused.
            _core.Pauses.Resume(cid, now);
            _core.Scheduler.Expedite(cid, now);
        }
    });

    /// <summary>Reads from the core under its lock. Returns the default value after the tracker was disposed.</summary>
    internal T? Read<T>(Func<OperationTracker, T> query)
    {
        lock (_lock)
            return _disposed ? default : query(_core);
    }

    /// <summary>Applies an input without a result, and commits it.</summary>
    internal void Apply(Action<OperationTracker, DateTimeOffset> input) => ApplyInput(now => input(_core, now));

    /// <summary>Makes the checks of the next waiting copies due. Returns the cursor for the next call, which is null at the end.</summary>
    internal Cid? EnqueueWaiting(CheckLane lane, Cid? after) => Apply((_, _) =>
    {
        var (cids, next) = _index.PageWithoutCommit(lane.States, after, lane.BatchSize);
        cids.ForEach(lane.Add);
        return next;
    });

    /// <summary>Lists the copies that have waited for one of some reasons for at least a given time.</summary>
    internal List<(Cid Cid, Obstacle Obstacle)> ListWaiting(TimeSpan time, params SpareReason[] reasons) =>
        Read(core => core.Deletions.ListWaiting(_time.GetUtcNow() - time).Where(each => reasons.Contains(each.Obstacle.Reason)).ToList())
        ?? [];

    /// <summary>Lists the distinct obstacles of spare copies and of settled uploads that name another peer.</summary>
    internal List<Obstacle> ListAwaitedPeers() => Read(core => core.Deletions.ListObstacles(_time.GetUtcNow())
        .Where(static obstacle => obstacle.Peer.Length > 0).Distinct().ToList()) ?? [];

    /// <summary>Stores the list of what holds space.</summary>
    internal void PutSpace(Contracts.V1.SpaceRecord record) => ApplyInput(_ => _index.PutSpace(record));

    /// <summary>Lists all spare copies with what they wait for.</summary>
    internal IEnumerable<SpareCopy> ListSpare()
    {
        HashSet<Cid> needed = [];
        var uploads = ListSpareUploads().Chunk(RowsPerInput).SelectMany(page => Read(_ => Array.ConvertAll(page, AddAwaitedPin)) ?? []);
        return _index.ListSpare().Chunk(RowsPerInput).SelectMany(page => Read(_ => Array.ConvertAll(page, Describe)) ?? []).Concat(uploads);

        SpareCopy Describe(TrackedPin pin)
        {
            var since = pin.Spare == SpareKind.Narrowed ? pin.Created : pin.Since;
            var copy = new SpareCopy(pin.Cid, since, pin.Size, _core.Deletions.Explain(pin, needed))
            {
                Remaining = GetRemaining(pin),
                IsListed = pin.InPinset,
            };
            return pin.KeepsRecursivePin && copy.Obstacle.Reason == SpareReason.Confirmation ? copy : AddAwaitedPin(copy);
        }
    }

    /// <summary>Lists the pins of uploads that the rule keeps, such as those of a failed add while a member is down.</summary>
    internal List<SpareCopy> ListSpareUploads() => Read(core => core.Deletions.Uploads.List(_time.GetUtcNow())) ?? [];

    /// <summary>Returns a page of the removed items in a state. Those in their grace come with the oldest first.</summary>
    /// <remarks>A tracker that is still catching up returns none. It unpins nothing, so a grace would be lost without any gain.</remarks>
    internal IReadOnlyList<TrackedPin> PageRemoved(TrackedPinState state, TrackedPin? after, int limit) => Apply((core, _) =>
        core.Scheduler.UnpinsPaused ? []
        : state == TrackedPinState.InGrace ? _index.GetOldestInGrace(after, limit)
        : _index.Page(state, after?.Cid, limit)) ?? [];

    /// <summary>Returns the rest of a spare copy's minimum retention, or else of its grace; null if both are over.</summary>
    private TimeSpan? GetRemaining(TrackedPin pin) =>
        pin.Spare is not null && _core.Deletions.IsInRetention(pin) ? Settings.MinRetention - _index.GetSpareTime(pin.Cid)
        : pin.IsInGrace ? pin.RetryAt - _time.GetUtcNow()
        : null;

    private SpareCopy AddAwaitedPin(SpareCopy copy)
    {
        if (copy.Obstacle.Reason is not (SpareReason.Grace or SpareReason.Update))
            return copy.Obstacle.Reason == SpareReason.Confirmation ? copy with { AwaitedPin = copy.Cid } : copy;

        var later = _index.ListLaterVersions(copy.Cid).Take(VersionGraph.MaxUpdates).ToList();
        if (_core.Deletions.FindAwaitedUpdate(later, copy.Obstacle.Reason == SpareReason.Grace) is { } update)
            return copy with { Obstacle = new(SpareReason.Update), AwaitedPin = update.Cid, Remaining = null };
        return copy with { Remaining = copy.Remaining ?? later.Max(GetRemaining) };
    }

    private void SignalChecks(CheckLane lane)
    {
        if (lane.Count > 0 && !_core.Deletions.AreHeld)
            lane.Due.Set();
    }
}
