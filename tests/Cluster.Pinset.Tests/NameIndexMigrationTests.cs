using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Search;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Tests.CrdtStore;
using Cluster.Storage;

namespace Cluster.Pinset.Tests;

public sealed class NameIndexMigrationTests
{
    public enum LastWriter
    {
        Release240,
        Release240ToRequests,
        Release250,
    }

    [Theory]
    [InlineData(LastWriter.Release240)]
    [InlineData(LastWriter.Release240ToRequests)]
    [InlineData(LastWriter.Release250)]
    public void Only_the_index_in_dictionary_order_is_left_and_it_has_all_names(LastWriter writer)
    {
        using var state = new StateFixture();
        string[] names = ["apple", "Banana", "banana", "Banana", "Cherry"];
        Pin[] pins = [.. names.Select((name, i) => StateFixture.Pin(i + 1, name) with { Options = new PinOptions { Name = name } })];
        PinningRequestId[] ids = [.. names.Select((_, i) => PinningRequestId.Create(i + 1))];
        using (var transaction = state.Store.Begin())
        {
            foreach (var (i, pin) in pins.Index())
            {
                transaction.Put(pin);
                var request = new PinningRequest { Id = ids[i], Cid = pin.Cid, Owner = "al", Name = names[i] };
                transaction.Put(request.ToPin());
            }

            transaction.Commit(Durability.Buffered);
        }

        var key = new KeyBuilder();
        var generation = state.Store.Totals.Generation;
        byte[] ofPin = [.. key.Begin(generation, NameIndexMigration.ByNameBytes).AddName("apple"u8).Add(pins[0].Cid.Bytes).Span];
        byte[] ofOwner = [.. key.BeginOrder(generation, NameIndexMigration.ByNameBytes, "al").AddName("apple"u8).Span];
        byte[] requestTotals = [.. key.Begin(generation, RequestKeys.Totals).Span];
        using var batch = new WriteBatch();
        batch.Put(ofPin, default);
        batch.Put(ofOwner, default);
        if (writer != LastWriter.Release250)
        {
            batch.DeletePrefix(key.Begin(generation, StateKeys.ByName).Span);
            batch.DeletePrefix(key.BeginOrder(generation, StateKeys.ByName).Span);
            batch.Put(key.Begin(generation, StateKeys.ByName).AddPinName("former name"u8).Add(pins[0].Cid.Bytes).Span, default);
        }

        if (writer != LastWriter.Release240ToRequests)
            batch.Put(requestTotals, [.. state.Database.GetBytes(requestTotals)!, 1]);
        batch.Put(NameIndexMigration.IndexedTotals, writer == LastWriter.Release240 ? [0] : state.Database.GetBytes(StateKeys.Totals));
        state.Database.Write(batch, Durability.Buffered);

        // The second run stands for a start after a kill.
        NameIndexMigration.Run(state.Database);
        if (writer == LastWriter.Release240)
            NameIndexMigration.Run(state.Database);

        using var snapshot = PinStore.Open(state.Database).CreateSnapshot();
        string[] sorted = ["apple", "banana", "Banana", "Banana", "Cherry"];
        Assert.Equal(sorted, PinIndex.ByName.Scan(snapshot, IndexRange.All).Select(pin => pin.Options.Name));
        Assert.Equal(sorted, PinIndex.ByName.ScanOwned(snapshot, IndexRange.All, "al").Select(pin => pin.Options.Name));
        Assert.Equal(2, PinIndex.ByName.Scan(snapshot, PinIndex.GetNameRange("Banana", isPrefix: false)).Count());
        Assert.False(state.Database.Contains(ofPin));
        Assert.False(state.Database.Contains(ofOwner));
        Assert.False(state.Database.Contains(NameIndexMigration.IndexedTotals));
    }
}
