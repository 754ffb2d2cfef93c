using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Keys;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.Claims;

/// <summary>
/// Computes the pins that have requests or their mark, in a pinset that was filled without <see cref="ClaimRule"/>: by an older version,
/// an import or a takeover. It rewrites no replicated record. A row says that the work is due until its last step, so after a kill it
/// starts again.
/// </summary>
internal static class ClaimMigration
{
    private const int PinsPerTransaction = 1000;

    /// <summary>Adds the row that makes the next <see cref="Run"/> work to a batch.</summary>
    internal static void Schedule(WriteBatch batch, byte generation) => batch.Put(GetDueKey(generation), default);

    internal static void Run(PinStore store)
    {
        var database = store.Database;
        var generation = store.Totals.Generation;
        if (database.IsReadOnly || !database.Contains(GetDueKey(generation)))
            return;

        // Raft members must have equal pins, so there only entries of the log change them.
        if (RaftStateRows.ReadPosition(store) == default)
        {
            var contents = ListKeys(database, generation, RequestKeys.Counts).Concat(ListKeys(database, generation, RequestKeys.ToReview));
            foreach (var page in contents.Chunk(PinsPerTransaction))
                Recompute(store, page);
        }

        using var batch = new WriteBatch();
        batch.Delete(GetDueKey(generation));
        database.Write(batch, Durability.Synced);
    }

    private static void Recompute(PinStore store, Cid[] contents)
    {
        using var transaction = store.Begin();
        var writes = new AutomaticWrites(new CrdtStoreReader(store));
        foreach (var content in contents)
        {
            if (transaction.Find(content) is not { } shown)
                continue;
            var key = CrdtPinEntry.FromCid(content);
            if (writes.GetVisible(key) is { } value && CrdtPinEntry.TryRead(key, value, out _, out var stored, out _))
                transaction.PutIfChanged(stored!, writes.FindOwn(key, value));
            else
                transaction.PutIfChanged(ClaimRule.GetStored(shown), ClaimRule.GetOwn(shown));
        }

        if (transaction.Batch.Count > 0)
            transaction.Commit(Durability.Buffered);
    }

    private static IEnumerable<Cid> ListKeys(Database database, byte generation, byte kind)
    {
        using var rows = database.CreateCursor(CursorRange.Prefix(new KeyBuilder().Begin(generation, kind).Span), fillCache: false);
        while (rows.MoveNext())
            yield return Cid.FromBytes(rows.Key[2..]);
    }

    private static byte[] GetDueKey(byte generation) => [(byte)(StateKeys.Generation0 + generation), RequestKeys.RecomputingDue];
}
