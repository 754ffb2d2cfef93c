using System.Runtime.InteropServices;

namespace Crdt;

/// <summary>The add-wins observed-remove set with priorities: applies a delta to the keys.</summary>
internal static class KeyValueSet
{
    /// <summary>Entries up to which every removal selects the value anew, as in go-ds-crdt. Beyond, only that of the winner does.</summary>
    private const int MaxReselectedEntries = 64;

    /// <summary>Merges a node: tombstones first, then elements. The node must not have been merged before.</summary>
    public static void Merge(ICrdtTransaction transaction, BlockId id, Delta delta, CrdtOutput output)
    {
        foreach (var group in delta.Tombstones.GroupBy(tombstone => tombstone.Key, StringComparer.Ordinal))
            Remove(transaction, group.Key, group, output.Changes);
        Add(transaction, new KeyEntry(new(id, delta.Stamp), delta.Priority), delta, output);
    }

    private static void Remove(ICrdtTransaction transaction, string key, IEnumerable<DeltaTombstone> tombstones, List<KeyChange> changes)
    {
        var record = KeyRecord.Load(transaction, key);
        var lostWinner = false;
        foreach (var tombstone in tombstones)
        {
            if (!BlockId.TryFromElementId(tombstone.Id, out var id)) continue; // names no node: never meets an addition
            var (node, entry) = (new NodeRef(id, tombstone.Stamp), record.Find(id));
            if (entry is { Value: not null })
            {
                record.Remove(id);
                lostWinner |= entry.Priority >= record.Priority;
            }
            else if (entry is null && !SeenSet.ContainsAddition(transaction, key, node))
            {
                record.Add(new KeyEntry(node));
            }
        }
        var existed = record.Value is not null;
        if (lostWinner || (existed && record.Count <= MaxReselectedEntries)) record.SelectValue();
        record.Save();
        changes.Add(new KeyChange(key, null, existed, false, tombstones.First().Note));
        if (record.Value is { } survivor) changes.Add(new KeyChange(key, survivor, false, true));
    }

    private static void Add(ICrdtTransaction transaction, KeyEntry empty, Delta delta, CrdtOutput output)
    {
        // Compare with the state before this delta: of several equal keys in one delta, the last that wins against it counts.
        Dictionary<string, (KeyRecord Record, byte[]? Value, ulong Priority, KeyEntry? Added)> touched = new(delta.Elements.Count);
        foreach (var element in delta.Elements)
        {
            ref var old = ref CollectionsMarshal.GetValueRefOrAddDefault(touched, element.Key, out var isRepeated);
            var record = isRepeated ? old.Record : KeyRecord.Load(transaction, element.Key);
            if (!isRepeated)
            {
                var present = record.Find(empty.Node.Id);
                if (present is not null) record.Remove(empty.Node.Id);
                old = (record, record.Value, record.Priority, present is { Value: null } ? null : empty);
            }
            if (old.Added is null) continue;
            old.Added = old.Added.Append(element.Value.ToArray());
            if (delta.Priority < old.Priority || (delta.Priority == old.Priority && element.Value.Span.SequenceCompareTo(old.Value) <= 0))
            {
                output.Outranked.Add(element.Key);
                continue;
            }
            var existed = record.Value is not null;
            record.Value = old.Added.Value;
            record.Priority = delta.Priority;
            output.Changes.Add(new KeyChange(element.Key, record.Value, existed, false));
        }
        foreach (var (record, _, _, added) in touched.Values)
        {
            if (added is not null) record.Add(added);
            record.Save();
        }
    }
}
