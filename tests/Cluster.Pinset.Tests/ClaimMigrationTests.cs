using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Keys;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Tests.CrdtStore;
using Cluster.Storage;

namespace Cluster.Pinset.Tests;

public sealed class ClaimMigrationTests
{
    public enum KilledAt
    {
        Never,
        AfterTheTallies,
        AfterTheIndexes,
    }

    [Theory]
    [InlineData(KilledAt.Never)]
    [InlineData(KilledAt.AfterTheTallies)]
    [InlineData(KilledAt.AfterTheIndexes)]
    public void The_pins_of_an_older_version_are_computed_at_the_first_start_that_completes(KilledAt killed)
    {
        using var state = new StateFixture();
        var own = StateFixture.Pin(1, "own") with { Options = new PinOptions { Name = "own", Replication = new(1, 1) } };
        var request = new PinningRequest { Id = PinningRequestId.Create(1), Cid = own.Cid, Owner = "al", Size = 7 };
        request = request with { Replication = new(2, 3) };
        using (var transaction = state.Store.Begin())
        {
            transaction.ComputesPins = false;
            transaction.Put(own);
            transaction.Put(request.ToPin());
            transaction.Commit(Durability.Buffered);
        }

        WriteRowsOfOlderVersion(state, own, killed);
        var store = PinStore.Open(state.Database);

        var shown = store.Find(own.Cid)!;
        Assert.Equal(request.Replication, shown.Options.Replication);
        Assert.Equal(own.Options.Replication, ClaimRule.GetOwn(shown)!.Options.Replication);
        Assert.Equal((new RequestTotals(1, 1, 0), new OwnerUsage(1, 7)), (store.Requests.Totals, store.Owners.GetUsage("al")));
        Assert.Equal(store.Totals.Sequence, PinStore.Open(state.Database).Totals.Sequence);
    }

    private static void WriteRowsOfOlderVersion(StateFixture state, Pin content, KilledAt killed)
    {
        var generation = state.Store.Totals.Generation;
        byte[] totalsKey = [(byte)(StateKeys.Generation0 + generation), RequestKeys.Totals];
        using var batch = new WriteBatch();
        batch.Put(totalsKey, [.. state.Database.GetBytes(totalsKey)![..24], 2]);
        if (killed == KilledAt.Never)
            batch.Put([totalsKey[0], RequestKeys.Counts, .. content.Cid.Bytes], BitConverter.GetBytes(1L));
        state.Database.Write(batch, Durability.Buffered);
        if (killed == KilledAt.AfterTheIndexes)
            RequestIndexBuilder.Build(state.Database, generation);
    }
}
