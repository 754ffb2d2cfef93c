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
    [Theory, InlineData(false), InlineData(true)]
    public void The_names_of_format_2_are_indexed_anew(bool wasKilledBeforeTheEnd)
    {
        using var state = new StateFixture();
        string[] names = ["apple", "Banana", "banana", "Banana", "Cherry"];
        Pin[] pins = [.. names.Select((name, i) => StateFixture.Pin(i + 1, name) with { Options = new PinOptions { Name = name } })];
        using (var transaction = state.Store.Begin())
        {
            foreach (var (i, pin) in pins.Index())
            {
                transaction.Put(pin);
                var request = new PinningRequest { Id = PinningRequestId.Create(i + 1), Cid = pin.Cid, Owner = "al", Name = names[i] };
                transaction.Put(request.ToPin());
            }

            transaction.Commit(Durability.Buffered);
        }

        var (key, generation) = (new KeyBuilder(), state.Store.Totals.Generation);
        var oldRow = key.Begin(generation, StateKeys.ByNameBytes).AddName("apple"u8).Add(pins[0].Cid.Bytes).Span.ToArray();
        using var batch = new WriteBatch();
        batch.Put(oldRow, default);
        if (!wasKilledBeforeTheEnd)
        {
            batch.DeletePrefix(key.Begin(generation, StateKeys.ByName).Span);
            batch.DeletePrefix(key.BeginOrder(generation, StateKeys.ByName).Span);
        }

        state.Database.Write(batch, Durability.Buffered);

        using var snapshot = PinStore.Open(state.Database).CreateSnapshot();
        string[] sorted = ["apple", "banana", "Banana", "Banana", "Cherry"];
        Assert.Equal(sorted, PinIndex.ByName.Scan(snapshot, IndexRange.All).Select(pin => pin.Options.Name));
        Assert.Equal(sorted, PinIndex.ByName.ScanOwned(snapshot, IndexRange.All, "al").Select(pin => pin.Options.Name));
        Assert.Equal(2, PinIndex.ByName.Scan(snapshot, PinIndex.GetNameRange("Banana", isPrefix: false)).Count());
        Assert.False(state.Database.Contains(oldRow));
    }
}
