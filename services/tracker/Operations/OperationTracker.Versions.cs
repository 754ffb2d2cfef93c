using Ipld;

namespace Cluster.Tracker.Operations;

// An unpinned version stays in the IPFS daemon until the versions that update it are whole: it may have the only copy of shared blocks.
public sealed partial class OperationTracker
{
    private const int MaxUpdatesPerReview = 64;
    private const int MaxNeededVersions = 64;

    /// <summary>Returns the tracked versions that an item needed so far, and the source of its latest update.</summary>
    private Cid[] GetNeededVersions(TrackedPin? before, Cid? source)
    {
        Cid[] earlier = before is { NeededVersions.Count: > 0 }
            ? [.. before.NeededVersions.Where(cid => cid != source && MayBeHeld(cid)).Take(MaxNeededVersions)]
            : [];
        return source is { } latest ? [.. earlier, latest] : earlier;
    }

    private bool MayBeHeld(Cid cid) => index.Omissions is { HasAny: true, UncheckedFrom: not null } || index.TryGet(cid, out _);

    /// <summary>Keeps a removed item if a later version may need its blocks, or those of a version before it.</summary>
    private bool TrySupersede(TrackedPin? before, Cid cid, DateTimeOffset now)
    {
        var earlier = GetNeededVersions(before, null);
        var isAbsent = before is { State: TrackedPinState.Remote, MayBePinned: false };
        if ((isAbsent && earlier.Length == 0) || index.GetUpdates(cid, 1).Count == 0)
            return false;
        index.Replace(before, new TrackedPin
        {
            Cid = cid,
            State = TrackedPinState.Superseded,
            Since = now,
            Generation = Generation,
            Created = now,
            NeededVersions = earlier,
            Size = before?.Size ?? 0,
        });
        Retentions++;
        return true;
    }

    /// <summary>Unpins a superseded item that no version needs. Otherwise returns the versions that other peers must confirm.</summary>
    private IEnumerable<Cid> ReviewSuperseded(Cid cid, HashSet<Cid> needed, DateTimeOffset now)
    {
        // An item before it on the same page may have ended it.
        if (FindSuperseded(cid) is not { } pin)
            return [];
        if (IsNeeded(cid, needed))
        {
            return index.GetUpdates(cid, MaxUpdatesPerReview)
                .Where(update => update.State is TrackedPinState.Remote or TrackedPinState.Retained)
                .Select(update => update.Cid);
        }

        QueueUnpin(pin, cid, 0, now);
        UnpinEarlierVersions(pin, now);
        return [];
    }

    /// <summary>Returns whether updates lead from a version to one in the pinset. After a rollback they may form a circle.</summary>
    /// <param name="cid">The version.</param>
    /// <param name="needed">Versions known to be needed, so that a long chain is walked once. Receives further ones.</param>
    private bool IsNeeded(Cid cid, HashSet<Cid> needed)
    {
        var reachedFrom = new Dictionary<Cid, Cid> { [cid] = cid };
        var queued = new Stack<Cid>([cid]);
        while (queued.TryPop(out var version))
        {
            var updates = index.GetUpdates(version, MaxUpdatesPerReview);
            if (needed.Contains(version) || updates.Count == MaxUpdatesPerReview
                || updates.Any(update => update.InPinset || update.State == TrackedPinState.InGrace))
            {
                for (; version != cid; version = reachedFrom[version])
                    needed.Add(version);
                return true;
            }

            foreach (var update in updates.Where(update => reachedFrom.TryAdd(update.Cid, version)))
                queued.Push(update.Cid);
        }

        return false;
    }

    /// <summary>Unpins the superseded versions that only this item needed.</summary>
    private void UnpinEarlierVersions(TrackedPin pin, DateTimeOffset now)
    {
        if (InSnapshot || pin.NeededVersions.Count == 0)
            return;
        foreach (var earlier in WalkSuperseded(pin, cid => index.GetUpdates(cid, 1).Count == 0))
            QueueUnpin(earlier, earlier.Cid, 0, now);
    }

    /// <summary>Leaves the superseded versions of an item in the IPFS daemon, because the item was lost and not unpinned.</summary>
    private void ForgetEarlierVersions(TrackedPin pin)
    {
        foreach (var earlier in WalkSuperseded(pin, _ => true))
            index.Replace(earlier, null);
    }

    /// <summary>Walks back over the superseded versions of an item. The caller must end each one before it takes the next.</summary>
    private IEnumerable<TrackedPin> WalkSuperseded(TrackedPin pin, Func<Cid, bool> condition)
    {
        var queued = new Stack<Cid>(pin.NeededVersions);
        while (queued.TryPop(out var cid))
        {
            if (FindSuperseded(cid) is not { } earlier || !condition(cid))
                continue;
            yield return earlier;
            foreach (var next in earlier.NeededVersions)
                queued.Push(next);
        }
    }

    private TrackedPin? FindSuperseded(Cid cid) => index.TryGet(cid, out var pin) && pin.State == TrackedPinState.Superseded ? pin : null;
}
