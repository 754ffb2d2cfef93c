using System.Text;
using Cluster.Fuzzing;
using Cluster.Fuzzing.PinStateTargets;
using Crdt;
using Crdt.States;
using Crdt.Tests;

namespace Cluster.Pinset.Tests.CrdtStore;

public sealed class StoreFormatTests
{
    [Fact]
    public void Any_changed_page_of_a_state_is_rejected()
    {
        byte[][] state = [.. StateSource.ReadPages(CreateStore(seed: 1))];
        FuzzRunner.Run(input => StatePageTarget.Fuzz(input, state, new MemoryStore()), state, 3_000, seed: 1);
    }

    [Fact]
    public void Any_missing_link_is_read_or_rejected() => FuzzRunner.Run(
        StatePageTarget.FuzzLink, [new MissingLink(new(default, new(Guid.AllBitsSet, 7)), default).ToBytes()], 2_000, seed: 1);

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void A_migration_that_is_killed_at_any_point_gives_the_same_state(int seed)
    {
        var expected = CreateStore(seed);
        var old = ToFormat1(expected);
        var checkpoints = 0;
        FormatMigration.Run(old, () =>
        {
            var killed = old.Copy();
            Assert.True(FormatMigration.IsDue(killed));
            FormatMigration.Run(killed, static () => { });
            AssertMigrated(killed);
            checkpoints++;
        });
        AssertMigrated(old);
        Assert.True(checkpoints > 30);

        void AssertMigrated(MemoryStore store)
        {
            Assert.False(FormatMigration.IsDue(store));
            Assert.Equal(BlockHistory.Read(expected), BlockHistory.Read(store));

            // The trailer has the hash of all pages.
            Assert.Equal(StateSource.ReadPages(expected).Last(), StateSource.ReadPages(store).Last());
        }
    }

    /// <summary>Writes nodes with and without stamps. Keys get one addition, a few, or many.</summary>
    private static MemoryStore CreateStore(int seed)
    {
        var (random, store) = (new Random(seed), new MemoryStore());
        var core = MerkleCrdt.Open(store);
        var nodes = new DagNodeWriter(core, store, new CrdtOutput());
        for (var i = 0; i < 20; i++)
        {
            if (i == 10)
                core.Writer = Guid.AllBitsSet;
            nodes.Remove($"/{random.Next(30)}");
            nodes.Put($"/{random.Next(15)}", new[] { (byte)i });
            nodes.Put("/again", new[] { (byte)i });
            nodes.Flush();
        }

        nodes.Remove(DeltaTombstone.Create("/again", default));
        nodes.Flush();
        return store;
    }

    private static MemoryStore ToFormat1(MemoryStore store)
    {
        var old = new MemoryStore();
        foreach (var (key, value) in store.Scan(default).Where(static row => "bhr"u8.Contains(row.Key[0])))
            old.Put(key, key[0] == 'b' ? [] : value);
        foreach (var (key, value) in MerkleCrdt.All(store))
        {
            byte[] additions = [.. new AdditionReader(store).Read(key).SelectMany(static each => new NodeRef(each.Node).ToBytes())];
            var early = new byte[key == "/again" ? BlockId.DigestLength : 0];
            var priority = BitConverter.GetBytes(MerkleCrdt.GetPriority(store, key));
            old.Put(Encoding.UTF8.GetBytes("k" + key), [1, 1, .. priority, .. ToList(additions), .. ToList(early), .. value]);
        }

        return old;

        static byte[] ToList(byte[] digests) => [.. BitConverter.GetBytes(digests.Length / BlockId.DigestLength), .. digests];
    }
}
