using Cluster.Model;
using Cluster.Pinset.Keys;
using Cluster.Storage;

namespace Cluster.Pinset.Tests;

public sealed class IndexRewriteTests
{
    private static readonly Pin Plain = StoreFixture.Pin(1);

    private static readonly Pin[] Records =
    [
        Plain,
        StoreFixture.Pin(1, "one", StoreFixture.Peer(1)),
        StoreFixture.Pin(1, "One", StoreFixture.Peer(1), StoreFixture.Peer(2)),
        Plain with { Options = Plain.Options with { ExpireAt = GoTime.FromUnix(1L << 35) } },
        Plain with { Options = Plain.Options with { ExpireAt = GoTime.FromUnix(1L << 36) }, Timestamp = GoTime.FromUnix(5) },
        Plain with { Type = PinType.Shard },
    ];

    [Fact]
    public void A_new_record_leaves_the_keys_that_it_would_have_alone()
    {
        using var rewritten = new StoreFixture();
        foreach (var after in Records)
        {
            using var fresh = new StoreFixture();
            fresh.Put(after);
            foreach (var before in Records)
            {
                rewritten.Put(before);
                rewritten.Put(after);
                Assert.Equal(ListIndexKeys(fresh), ListIndexKeys(rewritten));
            }
        }
    }

    [Fact]
    public void A_name_that_stays_the_same_is_not_indexed_again()
    {
        Assert.Equal(CountRowsOfRewrite(Plain), CountRowsOfRewrite(StoreFixture.Pin(1, "one")));

        static int CountRowsOfRewrite(Pin pin)
        {
            using var fixture = new StoreFixture();
            fixture.Put(pin);
            using var transaction = fixture.Store.Begin();
            transaction.Put(pin);
            return transaction.Batch.Count;
        }
    }

    private static List<string> ListIndexKeys(StoreFixture fixture)
    {
        List<string> keys = [];
        byte[] kinds =
            [StateKeys.ByName, StateKeys.ByExpiry, StateKeys.ByType, StateKeys.ByCreation, StateKeys.ByAllocation];
        foreach (var kind in kinds)
        {
            using var cursor = fixture.Database.CreateCursor(
                CursorRange.Prefix(new KeyBuilder().Begin(fixture.Store.Totals.Generation, kind).Span));
            while (cursor.MoveNext())
                keys.Add(Convert.ToHexString(cursor.Key));
        }

        Assert.NotEmpty(keys);
        return keys;
    }
}
