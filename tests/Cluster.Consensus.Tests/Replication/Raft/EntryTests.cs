using Cluster.Consensus.RaftReplication;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.Records;

namespace Cluster.Consensus.Tests.RaftReplication;

public sealed class EntryTests
{
    private static readonly StateOperation[] operations =
    [
        StateOperation.Put(TestPeer.Request(1, new PinOptions { Name = "<b>name</b>" })), StateOperation.Remove(TestPeer.Cid(2)),
        StateOperation.Review(TestPeer.Cid(3), GoTime.FromUnix(1_700_000_000, 5)),
        StateOperation.Reallocate(AllocationChange.Create(TestPeer.Request(4), TestPeer.Request(4) with { Allocations = [TestPeer.Id(1)] })),
    ];

    [Fact]
    public void An_entry_is_read_as_it_was_written()
    {
        var read = RaftEntry.Parse(Encode());
        Assert.Equal((TestPeer.Id(7), new RaftWriteId(8, 9)), (read.Origin, read.Id));
        Assert.Equal(operations.Select(static o => (o.Kind, o.Cid, o.Time)), read.Operations.Select(static o => (o.Kind, o.Cid, o.Time)));
        Assert.Equal("<b>name</b>", read.Operations[0].Pin!.Options.Name);
        Assert.Equal([TestPeer.Id(1)], read.Operations[3].Change!.ApplyTo(TestPeer.Request(4))!.Allocations!);
    }

    [Fact]
    public void A_damaged_entry_is_refused()
    {
        var header = RaftEntry.Join(TestPeer.Id(7), new RaftWriteId(8, 9), []).Length;
        foreach (var operation in operations)
        {
            var entry = RaftEntry.Join(TestPeer.Id(7), new RaftWriteId(8, 9), [RaftEntry.Encode(operation)]);
            // The header alone is an entry without operations.
            foreach (var length in Enumerable.Range(0, entry.Length).Except([header]))
                Assert.Throws<FormatException>(() => RaftEntry.Parse(entry.AsSpan(0, length)));
            // The version, the length of the peer ID, and the length and kind of the operation.
            foreach (var at in new[] { 0, 17, header + 3, header + 4 })
            {
                byte[] damaged = [.. entry[..at], 255, .. entry[(at + 1)..]];
                Assert.Throws<FormatException>(() => RaftEntry.Parse(damaged));
            }
        }
    }

    [Fact]
    public void Random_damage_of_an_entry_causes_no_other_error()
    {
        var random = new Random(1);
        var entry = Encode();
        for (var i = 0; i < 100_000; i++)
        {
            var damaged = entry[..random.Next(entry.Length + 1)];
            for (var changes = random.Next(4); changes > 0 && damaged.Length > 0; changes--)
                damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            try
            {
                RaftEntry.Parse(damaged);
            }
            catch (FormatException)
            {
                // As it should be.
            }
        }
    }

    private static byte[] Encode() =>
        RaftEntry.Join(TestPeer.Id(7), new RaftWriteId(8, 9), [.. operations.Select(static operation => (ReadOnlyMemory<byte>)RaftEntry.Encode(operation))]);
}
