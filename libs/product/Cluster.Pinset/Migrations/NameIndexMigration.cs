using Cluster.Pinset.Records;
using Cluster.Pinset.Search;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;

namespace Cluster.Pinset.Keys;

/// <summary>
/// Leaves one index of names, in dictionary order. Releases up to 2.4.0 have only an index in the order of the bytes, and 2.5.0 has both.
/// </summary>
internal static class NameIndexMigration
{
    /// <summary>The kind of the keys in the order of the bytes, both of pins and of their owners.</summary>
    internal const byte ByNameBytes = (byte)'n';

    private const int MaxBatchRows = 10_000;

    /// <summary>Release 2.5.0 appends a byte to the <see cref="RequestTotals"/> when it has indexed the names of the requests.</summary>
    private const int UnindexedRequestTotalsBytes = 25;

    /// <summary>The totals as of the last commit of 2.5.0. They differ from the present ones if an earlier release has run since.</summary>
    internal static ReadOnlySpan<byte> IndexedTotals => [0x0F, (byte)'n'];

    internal static void Run(Database database)
    {
        if (database.GetBytes(StateKeys.Totals) is not { } totals)
            return;
        var generation = StateMetadata.Read(totals).Generation;
        var key = new KeyBuilder();
        var requestTotals = database.GetBytes(key.Begin(generation, RequestKeys.Totals).Span);
        if (requestTotals?.Length <= UnindexedRequestTotalsBytes || !database.GetBytes(IndexedTotals).AsSpan().SequenceEqual(totals))
            Rebuild(database, generation);

        using var batch = new WriteBatch();
        batch.DeletePrefix(key.Begin(generation, ByNameBytes).Span);
        batch.DeletePrefix(key.BeginOrder(generation, ByNameBytes).Span);
        batch.Delete(IndexedTotals);
        database.Write(batch, Durability.Buffered);
    }

    private static void Rebuild(Database database, byte generation)
    {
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
