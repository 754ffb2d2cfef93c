using Cluster.Pinset.Records;
using Cluster.Pinset.Search;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;

namespace Cluster.Pinset.Keys;

/// <summary>
/// Replaces the indexes of names that format 2 has sorted by their bytes. The old rows are deleted last, so after a kill it starts again.
/// </summary>
internal static class NameIndexMigration
{
    private const int MaxBatchRows = 10_000;

    internal static void Run(Database database, byte generation)
    {
        var key = new KeyBuilder();
        byte[] ofPins = [.. key.Begin(generation, StateKeys.ByNameBytes).Span];
        byte[] ofOwners = [.. key.BeginOrder(generation, StateKeys.ByNameBytes).Span];
        if (database.IsReadOnly || !(HasRows(database, ofPins) || HasRows(database, ofOwners)))
            return;
        using var batch = new WriteBatch();
        using var pins = database.CreateCursor(CursorRange.Prefix(key.Begin(generation, StateKeys.Pins).Span), fillCache: false);
        while (pins.MoveNext())
        {
            var pin = new PinRecordView(pins.Value[sizeof(ulong)..]);
            if (!pin.Name.IsEmpty)
                Put(key.Begin(generation, StateKeys.ByName).AddPinName(pin.Name).Add(pin.Cid));
        }

        foreach (var request in OwnerIndexWriter.ListOwned(database, generation).Where(static request => !request.IsHidden))
        {
            if (PinIndex.ByName.AddKey(PinIndex.ByName.BeginOwned(key, generation, request.Owner), request.ToOwnedPin(null)) is { } row)
                Put(row.AddId(request.Id));
        }

        batch.DeletePrefix(ofPins);
        batch.DeletePrefix(ofOwners);
        database.Write(batch, Durability.Synced);

        void Put(KeyBuilder row)
        {
            batch.Put(row.Span, default);
            if (batch.Count < MaxBatchRows)
                return;
            database.Write(batch, Durability.Buffered);
            batch.Clear();
        }
    }

    private static bool HasRows(Database database, byte[] prefix)
    {
        using var rows = database.CreateCursor(CursorRange.Prefix(prefix), fillCache: false);
        return rows.MoveNext();
    }
}
