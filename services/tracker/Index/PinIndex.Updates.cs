using Cluster.Storage;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    private bool _hasPendingUpdates;

    /// <inheritdoc/>
    public IReadOnlyList<TrackedPin> GetUpdates(Cid source, int limit)
    {
        // Without a commit: every unpin comes here, also while the disk is full.
        List<TrackedPin> updates = _hasPendingUpdates
            ? [.. _pending.Values.OfType<TrackedPin>().Where(pin => pin.NeededVersions.Contains(source)).Take(limit)]
            : [];
        var prefix = IndexKeys.Updates(source);
        using var cursor = _database.CreateCursor(CursorRange.Prefix(prefix));
        while (updates.Count < limit && cursor.MoveNext())
        {
            var cid = Cid.FromBytes(cursor.Key[prefix.Length..]);
            if (!_pending.ContainsKey(cid) && TryGetCommitted(cid, out var pin))
                updates.Add(pin);
        }

        return updates;
    }

    private void ReplaceUpdates(Cid cid, IReadOnlyList<Cid> before, IReadOnlyList<Cid> after)
    {
        _hasPendingUpdates |= after.Count > 0;
        foreach (var source in before)
            _batch.Delete(IndexKeys.Update(source, cid));
        foreach (var source in after)
            _batch.Put(IndexKeys.Update(source, cid), default);
    }
}
