using Cluster.Pinset.Records;
using Cluster.Pinset.Search;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;

namespace Cluster.Pinset.Keys;

/// <summary>
/// Builds the indexes of names in dictionary order if an earlier release has made the last commit, because those releases do not keep
/// them up to date. The marks are written last, so after a kill it starts again.
/// </summary>
internal static class NameIndexMigration
{
    private const int MaxBatchRows = 10_000;

    internal static void Run(Database database, byte generation)
    {
        var totals = database.GetBytes(StateKeys.Totals);
        var lacksOwned = RequestTotals.LacksSortedNames(database, generation);
        if (database.IsReadOnly || (!lacksOwned && database.GetBytes(StateKeys.IndexedTotals).AsSpan().SequenceEqual(totals)))
            return;
        var key = new KeyBuilder();
        using var batch = new WriteBatch();
        batch.DeletePrefix(key.Begin(generation, StateKeys.ByName).Span);
        batch.DeletePrefix(key.BeginOrder(generation, StateKeys.ByName).Span);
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

        batch.Put(StateKeys.IndexedTotals, totals);
        if (lacksOwned)
            RequestTotals.Read(database, generation).Write(batch, generation);
        database.Write(batch, Durability.Buffered);

        void Put(KeyBuilder row)
        {
            batch.Put(row.Span, default);
            if (batch.Count < MaxBatchRows)
                return;
            database.Write(batch, Durability.Buffered);
            batch.Clear();
        }
    }
}
