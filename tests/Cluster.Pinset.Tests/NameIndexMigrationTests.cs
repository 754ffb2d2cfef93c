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
    public void Names_are_indexed_anew_after_a_commit_of_2_4_0_whose_own_index_stays(bool hasChangedOnlyRequests)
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

        var (key, generation) = (new KeyBuilder(), state.Store.Totals.Generation);
        using var batch = new WriteBatch();
        batch.DeletePrefix(key.Begin(generation, StateKeys.ByName).Span);
        batch.DeletePrefix(key.BeginOrder(generation, StateKeys.ByName).Span);
        batch.Put(key.Begin(generation, StateKeys.ByName).AddPinName("former name"u8).Add(pins[0].Cid.Bytes).Span, default);
        byte[] requestTotals = [.. key.Begin(generation, RequestKeys.Totals).Span];
        if (hasChangedOnlyRequests)
            batch.Put(requestTotals, state.Database.GetBytes(requestTotals).AsSpan(..^1));
        else
            batch.Put(StateKeys.IndexedTotals, "earlier"u8);
        state.Database.Write(batch, Durability.Buffered);

        using var snapshot = PinStore.Open(state.Database).CreateSnapshot();
        string[] sorted = ["apple", "banana", "Banana", "Banana", "Cherry"];
        Assert.Equal(sorted, PinIndex.ByName.Scan(snapshot, IndexRange.All).Select(pin => pin.Options.Name));
        Assert.Equal(sorted, PinIndex.ByName.ScanOwned(snapshot, IndexRange.All, "al").Select(pin => pin.Options.Name));
        Assert.Equal(2, PinIndex.ByName.Scan(snapshot, PinIndex.GetNameRange("Banana", isPrefix: false)).Count());
        Assert.True(state.Database.Contains(key.Begin(generation, StateKeys.ByNameBytes).AddName("apple"u8).Add(pins[0].Cid.Bytes).Span));
        key.BeginOrder(generation, StateKeys.ByNameBytes, "al").AddName("Cherry"u8).Add(pins[4].Cid.Bytes);
        Assert.True(state.Database.Contains(key.AddId(ids[4]).Span));
    }
}
