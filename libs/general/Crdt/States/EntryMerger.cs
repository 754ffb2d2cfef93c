using System.Text;

namespace Crdt.States;

/// <summary>
/// The rules of a state merge for entries. A side has removed an addition if it has an early tombstone for it, or has seen its node and
/// lacks it. An early tombstone stays until either side has seen its node. For one transaction. Not thread-safe.
/// </summary>
internal sealed class EntryMerger(ICrdtTransaction transaction, CrdtOutput output)
{
    /// <summary>Merges all entries that the two sides have in one range of places.</summary>
    public void Merge(List<StateEntry> local, List<StateEntry> incoming)
    {
        List<(KeyEntry? Before, KeyEntry? After)> changes = [];
        byte[]? row = null;
        for (int i = 0, j = 0; i < local.Count || j < incoming.Count;)
        {
            var order = i == local.Count ? 1 : j == incoming.Count ? -1 : local[i].Place.CompareTo(incoming[j].Place);
            var (ours, theirs) = (order <= 0 ? local[i++] : null, order >= 0 ? incoming[j++] : null);
            var next = (ours ?? theirs)!.Row;
            if (row is not null && !row.AsSpan().SequenceEqual(next))
                Apply(row, changes);
            row = next;
            if (Decide(ours?.Entry, theirs?.Entry) is var kept && !ReferenceEquals(kept, ours?.Entry))
                changes.Add((ours?.Entry, kept));
        }

        if (row is not null)
            Apply(row, changes);
    }

    private KeyEntry? Decide(KeyEntry? ours, KeyEntry? theirs)
    {
        if (ours is null)
            return SeenSet.ContainsLocal(transaction, theirs!.Node) ? null : theirs;
        if (theirs is null)
            return SeenSet.ContainsIncoming(transaction, ours.Node) ? null : ours;
        return (ours.Value is null) == (theirs.Value is null) ? ours : null;
    }

    private void Apply(byte[] row, List<(KeyEntry? Before, KeyEntry? After)> changes)
    {
        var key = Encoding.UTF8.GetString(row.AsSpan(1));
        if (changes.Count == 0)
        {
            // The owner's view of the key may depend on a node that is seen now.
            output.Outranked.Add(key);
            return;
        }

        var record = KeyRecord.Load(transaction, row);
        var (existed, lostWinner) = (record.Value is not null, false);
        foreach (var (before, _) in changes.Where(static change => change.Before is not null))
        {
            record.Remove(before!.Node.Id);
            lostWinner |= before.Value is not null && before.Priority >= record.Priority;
        }

        if (lostWinner)
            record.SelectValue();
        foreach (var (_, after) in changes.Where(static change => change.After is not null))
        {
            record.Add(after!);
            if (after!.Value is { } added)
                record.Offer(added, after.Priority);
        }

        record.Save();
        changes.Clear();
        if (record.Value is { } value)
            output.Changes.Add(new KeyChange(key, value, existed, Restored: true));
        else if (existed)
            output.Changes.Add(new KeyChange(key, null, existed, Restored: false));
    }
}
