using System.Text;
using Cluster.Migration;
using Cluster.Model;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Takeover;
using Cluster.Pinset.Tests.CrdtStore;
using Cluster.Storage;
using Crdt;
using Ipld;

namespace Cluster.Pinset.Tests;

/// <summary>Tests of a replica that v1.1.6 has stored and that continues here, next to others of its cluster.</summary>
public sealed class ReplicaTakeoverTests : IDisposable
{
    private readonly StateFixture _other = new();
    private readonly StateFixture _own = new();

    public void Dispose()
    {
        _other.Dispose();
        _own.Dispose();
    }

    [Fact]
    public void What_others_have_unpinned_in_the_meantime_stays_unpinned()
    {
        Pin(_other, 1, 2, 3);
        var stopped = GoStore.From(_other);
        Unpin(_other, 2);

        TakeOver(stopped);
        Assert.Equal(3ul, _own.Store.Totals.Count);
        Exchange(_other, _own);
        Exchange(_own, _other);
        Assert.Equal([1, 3], Pins(_own));
        Assert.Equal([1, 3], Pins(_other));
    }

    [Fact]
    public void A_pin_from_before_can_be_unpinned_on_all_peers()
    {
        Pin(_other, 1, 2, 3);
        Pin(_other, 2);
        TakeOver(GoStore.From(_other));
        Unpin(_own, 2);
        Exchange(_own, _other);
        Assert.Equal([1, 3], Pins(_own));
        Assert.Equal([1, 3], Pins(_other));
    }

    [Fact]
    public void A_node_that_could_not_be_fetched_is_fetched_after_the_takeover()
    {
        Pin(_other, 1);
        var first = Assert.Single(_other.Heads).Key;
        Pin(_other, 2);
        Pin(_other, 3);
        TakeOver(GoStore.From(_other, except: first, keepBlock: false, loseHeads: true));
        Assert.Equal([2, 3], Pins(_own));
        Assert.Equal([first], MerkleCrdt.Open(new CrdtStoreReader(_own.Store)).Missing);
        Assert.Equal(_other.Heads, _own.Heads);

        Assert.True(MerkleCrdt.TryGetBlock(new CrdtStoreReader(_other.Store), first, out var block));
        Change(_own, (core, set, output) => core.BlockArrived(set, first, block, output));
        Assert.Equal([1, 2, 3], Pins(_own));
        Assert.Equal(_other.Heads, _own.Heads);
        Assert.False(MerkleCrdt.Open(new CrdtStoreReader(_own.Store)).IsDirty);
    }

    [Fact]
    public void A_node_that_was_stored_but_not_merged_is_merged_by_the_takeover()
    {
        Pin(_other, 1);
        var first = Assert.Single(_other.Heads).Key;
        Pin(_other, 2);
        TakeOver(GoStore.From(_other, except: first, keepBlock: true));
        Assert.Equal([1, 2], Pins(_own));
        Assert.Equal(_other.Heads, _own.Heads);
    }

    [Fact]
    public void A_removal_that_arrived_before_its_addition_still_counts()
    {
        Pin(_other, 1);
        var first = Assert.Single(_other.Heads).Key;
        Unpin(_other, 1);
        TakeOver(GoStore.From(_other, except: first, keepBlock: false));
        Assert.True(MerkleCrdt.TryGetBlock(new CrdtStoreReader(_other.Store), first, out var block));
        Change(_own, (core, set, output) => core.BlockArrived(set, first, block, output));
        Assert.Empty(Pins(_own));
    }

    [Fact]
    public void A_merged_node_without_its_bytes_is_refused()
    {
        Pin(_other, 1);
        var store = GoStore.From(_other);
        store.Entries.Remove(store.Entries.Keys.Single(key => key.StartsWith("/c/b/blocks/", StringComparison.Ordinal)));
        Assert.Throws<UnreadableDataException>(() => TakeOver(store));
        Assert.Equal(0ul, _own.Store.Totals.Count);
    }

    [Fact]
    public void An_automatic_write_whose_base_is_removed_is_not_taken_over_as_a_pin()
    {
        Pin(_other, 1, 2);
        var node = _other.Heads.Keys.Single();
        Unpin(_other, 1);
        Change(_other, (core, set, output) =>
        {
            var delta = new DeltaBuilder();
            foreach (var pin in new[] { StateFixture.Pin(1), StateFixture.Pin(2) })
                delta.Put(CrdtPinEntry.FromCid(pin.Cid), BasedOnCodec.Write(PinProtobuf.ToBytes(pin), new(node)));
            core.Commit(set, delta, output);
        });
        TakeOver(GoStore.From(_other));
        Assert.False(_own.Store.Contains(StateFixture.Pin(1).Cid));
        Assert.True(_own.Store.Contains(StateFixture.Pin(2).Cid));
    }

    private static void Change(StateFixture state, Action<MerkleCrdt, CrdtTransaction, CrdtOutput> change)
    {
        var core = MerkleCrdt.Open(new CrdtStoreReader(state.Store));
        using var transaction = state.Store.Begin();
        var set = new CrdtTransaction(state.Database, transaction.Batch, transaction.DagKeyPrefix);
        var output = new CrdtOutput();
        change(core, set, output);
        var projection = new PinProjection();
        projection.Add(output.Changes);
        projection.ApplyTo(transaction, (key, error) => Assert.Fail(key + error));
        transaction.Commit(Durability.Buffered);
    }

    private static void Pin(StateFixture state, params int[] numbers) => Change(state, (core, set, output) =>
    {
        var delta = new DeltaBuilder();
        foreach (var number in numbers)
            delta.Put(CrdtPinEntry.FromCid(StateFixture.Pin(number).Cid), PinProtobuf.ToBytes(StateFixture.Pin(number)));
        core.Commit(set, delta, output);
    });

    private static void Unpin(StateFixture state, int number) => Change(state, (core, set, output) =>
    {
        var delta = new DeltaBuilder();
        Assert.True(delta.Remove(set, CrdtPinEntry.FromCid(StateFixture.Pin(number).Cid)));
        core.Commit(set, delta, output);
    });

    /// <summary>Announces the heads of one replica to another one, which fetches what it lacks.</summary>
    private static void Exchange(StateFixture from, StateFixture to) => Change(to, (core, set, output) =>
    {
        core.HeadsReceived(set, [.. from.Heads.Keys], output);
        for (var i = 0; i < output.Fetches.Count; i++)
        {
            Assert.True(MerkleCrdt.TryGetBlock(new CrdtStoreReader(from.Store), output.Fetches[i], out var block));
            core.BlockArrived(set, output.Fetches[i], block, output);
        }
    });

    private static int[] Pins(StateFixture state) =>
        [.. Enumerable.Range(1, 9).Where(number => state.Store.Contains(StateFixture.Pin(number).Cid))];

    private void TakeOver(GoStore store) =>
        ReplicaTakeover.Run(_own.Store, new CrdtData(store, "/c"), (key, error) => Assert.Fail(key + error), CancellationToken.None);

    /// <summary>A replica in the form of v1.1.6, in memory.</summary>
    private sealed class GoStore : IDatastoreReader
    {
        public SortedDictionary<string, byte[]> Entries { get; } = new(StringComparer.Ordinal);

        /// <param name="state">The replica to store.</param>
        /// <param name="except">A node that is not merged.</param>
        /// <param name="keepBlock">Whether that node is stored nevertheless.</param>
        /// <param name="loseHeads">Whether there are no heads, because the traversal from them was interrupted.</param>
        public static GoStore From(StateFixture state, BlockId? except = null, bool keepBlock = true, bool loseHeads = false)
        {
            var store = new GoStore();
            var reader = new CrdtStoreReader(state.Store);
            store.Entries["/c/crdt_version"] = [2];
            var waiting = new Queue<BlockId>(state.Heads.Keys);
            foreach (var head in state.Heads.Where(_ => !loseHeads))
                store.Entries["/c/h" + head.Key.ToElementId()] = [(byte)head.Value];
            while (waiting.TryDequeue(out var id))
            {
                Assert.True(MerkleCrdt.TryGetBlock(reader, id, out var block));
                if (id != except || keepBlock)
                    store.Entries["/c/b/blocks" + id.ToElementId()] = block!;
                var node = DagNode.Parse(block);
                foreach (var link in node.Links)
                    waiting.Enqueue(link);
                if (id == except)
                    continue;
                store.Entries["/c/b" + id.ToElementId()] = [];
                foreach (var removal in node.Delta.Tombstones)
                    store.Entries["/c/s/t" + removal.Key + removal.Id] = [];
                foreach (var addition in node.Delta.Elements)
                    store.Entries["/c/s/s" + addition.Key + id.ToElementId()] = [];
            }

            foreach (var (key, value) in MerkleCrdt.All(reader))
            {
                if (!store.Entries.Keys.Any(entry => entry.StartsWith("/c/s/s" + key + "/", StringComparison.Ordinal)))
                    continue;
                store.Entries["/c/s/k" + key + "/v"] = value;
                store.Entries["/c/s/k" + key + "/p"] = [(byte)(MerkleCrdt.GetPriority(reader, key) + 1)];
            }

            return store;
        }

        public IDatastoreCursor Scan(ReadOnlySpan<byte> prefix)
        {
            var text = Encoding.UTF8.GetString(prefix);
            return new Cursor([.. Entries.Where(entry => entry.Key.StartsWith(text, StringComparison.Ordinal))]);
        }

        public void Dispose()
        {
        }

        private sealed class Cursor(KeyValuePair<string, byte[]>[] entries) : IDatastoreCursor
        {
            private int _at = -1;

            public ReadOnlySpan<byte> Key => Encoding.UTF8.GetBytes(entries[_at].Key);

            public ReadOnlySpan<byte> Value => entries[_at].Value;

            public bool MoveNext() => ++_at < entries.Length;

            public void Dispose()
            {
            }
        }
    }
}
