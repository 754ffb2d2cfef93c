using System.Buffers.Binary;
using System.Text;
using Cluster.Pinset.Keys;
using Cluster.Storage;
using Crdt;
using Ipld;

namespace Cluster.Pinset.CrdtStore;

/// <summary>
/// A queue on disk of removals that reach the pinset only when the older nodes are merged. A peer that catches up merges the newest node
/// first, and would otherwise unpin an old version before it learns of the update that needs its blocks. Not thread-safe.
/// </summary>
public sealed class DeferredRemovals
{
    private const int MaxPerTransaction = 4096;

    private readonly PinStore _store;
    private readonly KeyBuilder _key = new();

    // All queued numbers lie in this range, also after a failed transaction. Reading from its start skips RocksDB's deleted keys.
    private ulong _start;
    private ulong _end;

    /// <summary>Continues with the queue of a store.</summary>
    public DeferredRemovals(PinStore store)
    {
        _store = store;
        using var cursor = store.Database.CreateCursor(CursorRange.Prefix(BeginKey().Span));
        _end = cursor.MovePrevious() ? GetNumber(cursor) + 1 : 0;
    }

    /// <summary>Returns whether the pinset still has pins whose removal is merged. Thread-safe.</summary>
    public static bool AreQueued(PinStore store)
    {
        var prefix = new KeyBuilder().Begin(store.Totals.Generation, StateKeys.DeferredRemovals);
        using var cursor = store.Database.CreateCursor(CursorRange.Prefix(prefix.Span), fillCache: false);
        return cursor.MoveNext();
    }

    /// <summary>Takes removals out of merged changes while ancestors are being fetched, and adds the queued ones afterwards.</summary>
    /// <param name="core">The replica. When it has given up on a block, removals wait no longer: the block may never come.</param>
    /// <param name="set">The transaction in which the nodes were merged.</param>
    /// <param name="batch">Its batch.</param>
    /// <param name="changes">The changes of the nodes of other peers.</param>
    /// <returns>Whether more removals are due than fit into this transaction.</returns>
    public bool Reorder(MerkleCrdt core, ICrdtTransaction set, WriteBatch batch, List<KeyChange> changes)
    {
        if (!core.IsCatchingUp)
            return _start < _end && Release(set, batch, changes);
        Defer(batch, changes);
        return false;
    }

    /// <summary>Lets an unpin of the local peer take effect at once, even if the set has lost the key to a queued removal.</summary>
    public void ApplyLocalRemoval(string key, List<KeyChange> changes)
    {
        if (_start < _end)
            changes.Add(CreateRemoval(key));
    }

    private static KeyChange CreateRemoval(string key, string note = "") => new(key, Value: default, Existed: true, Restored: false, note);

    private static ulong GetNumber(Cursor cursor) => BinaryPrimitives.ReadUInt64BigEndian(cursor.Key[2..]);

    private void Defer(WriteBatch batch, List<KeyChange> changes)
    {
        var kept = 0;
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes[i].Value is null && CrdtPinEntry.TryParse(changes[i].Key, out var cid) && _store.Contains(cid))
                batch.Put(BeginKey().AddNumber(_end++).Add(Encoding.UTF8.GetBytes(changes[i].Note)).Span, cid.Bytes);
            else
                changes[kept++] = changes[i];
        }

        changes.RemoveRange(kept, changes.Count - kept);
    }

    private bool Release(ICrdtTransaction set, WriteBatch batch, List<KeyChange> changes)
    {
        var start = BeginKey().AddNumber(_start).Span.ToArray();
        using var cursor = _store.Database.CreateCursor(CursorRange.FromRange(start, BeginKey().AddNumber(_end).Span), fillCache: false);
        var writes = new AutomaticWrites(set);
        var more = cursor.MoveNext();
        _start = more ? GetNumber(cursor) : _end;
        for (var count = 0; more && count < MaxPerTransaction; count++)
        {
            batch.Delete(cursor.Key);
            var key = CrdtPinEntry.FromCid(Cid.FromBytes(cursor.Value));

            // The CID may have been pinned again meanwhile.
            if (writes.GetVisible(key) is null)
                changes.Add(CreateRemoval(key, Encoding.UTF8.GetString(cursor.Key[start.Length..])));
            more = cursor.MoveNext();
        }

        return more;
    }

    private KeyBuilder BeginKey() => _key.Begin(_store.Totals.Generation, StateKeys.DeferredRemovals);
}
