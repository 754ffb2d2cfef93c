using Cluster.Model;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Records;
using Crdt;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests.Writes;

/// <summary>Users pin, rename and unpin while peers reallocate by outdated views. Each user's write has a name of its own.</summary>
internal sealed class WriteScenario(int seed, BrokenWriteRule broken)
{
    private const int Steps = 50;

    private static readonly Cid[] Cids = [Cid.FromBytes([1, 0x55, 0, 1, 1]), Cid.FromBytes([1, 0x55, 0, 1, 2])];

    private readonly Random _random = new(seed);
    private readonly WritingReplica[] _replicas = [new(broken), new(broken), new(broken)];

    /// <summary>The users' additions that no user has removed.</summary>
    private readonly List<(string Key, string Name, Addition Addition)> _expected = [];

    public void RunCrdt()
    {
        for (var step = 0; step < Steps; step++)
            Step(Pick(_replicas), CreatePin(Pick(Cids), step));
        Converge();
        Check("the pinset", static (replica, key) => replica.Pins.GetValueOrDefault(key));
        Array.ForEach(_replicas, replica => replica.Correct());
        Converge();
        Check("the corrected pinset", static (replica, key) => replica.Pins.GetValueOrDefault(key));
        Check("v1.1.6", static (replica, key) => MerkleCrdt.Get(replica.Set, key) is { } value ? PinProtobuf.Parse(value) : null);
        Require(_replicas.Sum(replica => replica.Correct()) == 0, "corrections go on");
    }

    /// <summary>Plans reach the log at any later place, and may be repeated.</summary>
    public void RunRaft()
    {
        Pin? byUser = null, present = null;
        List<Pin> read = [];
        for (var step = 0; step < Steps; step++)
        {
            if (read.Count == 0 || _random.Next(2) == 0)
            {
                present = byUser = _random.Next(3) == 0 ? null : CreatePin(Cids[0], step);
            }
            else
            {
                var stored = Pick(read);
                var change = AllocationChange.Parse(AllocationChange.Create(stored, Move(stored)).ToBytes());
                present = change.ApplyTo(broken == BrokenWriteRule.NoExpectedRecord ? stored : present) ?? present;
            }

            Require(present?.Options.Name == byUser?.Options.Name, "a reallocation in the log undoes a user's write");
            if (present is not null)
                read.Add(present);
        }
    }

    private static Delta ReadDelta(WritingReplica replica, BlockId node)
    {
        Assert.True(MerkleCrdt.TryGetBlock(replica.Set, node, out var block));
        return DagNode.Parse(block).Delta;
    }

    private void Step(WritingReplica replica, Pin pin)
    {
        var key = CrdtPinEntry.FromCid(pin.Cid);
        var seen = replica.Pins.GetValueOrDefault(key);
        switch (_random.Next(14))
        {
            case 0 or 1:
                var value = PinProtobuf.ToBytes(pin);
                var node = replica.Write((_, nodes) => nodes.Put(key, value))[0];
                _expected.Add((key, pin.Options.Name, new Addition(node, ReadDelta(replica, node).Priority, value)));
                break;
            case 2 or 3 when seen is not null:
                Unpin(replica, key, seen);
                break;
            case >= 4 and <= 7 when seen is not null && broken == BrokenWriteRule.PlainPuts:
                replica.Write((_, nodes) => nodes.Put(key, PinProtobuf.ToBytes(Move(seen))));
                break;
            case >= 4 and <= 7 when seen is not null:
                var change = AllocationChange.Create(seen, Move(seen));
                replica.Write((automatic, nodes) => Require(automatic.TryReallocate(change, nodes), "the pinset differs from the set"));
                break;
            case 8:
                replica.Restart();
                replica.Correct();
                break;
            default:
                replica.Fetch(Pick(_replicas), Pick([1, 2, int.MaxValue]));
                break;
        }
    }

    private void Unpin(WritingReplica replica, string key, Pin seen)
    {
        var written = broken == BrokenWriteRule.UnpinsCoverMergedNodesOnly
            ? replica.Write((_, nodes) => nodes.Remove(key))
            : replica.Write((automatic, nodes) => automatic.Unpin(key, replica.Core, nodes));
        var removed = ReadDelta(replica, written[0]).Tombstones.Select(tombstone => tombstone.Id).ToHashSet();
        _expected.RemoveAll(each => each.Name == seen.Options.Name || removed.Contains(each.Addition.Node.ToElementId()));
    }

    private void Converge()
    {
        for (var merged = 1; merged > 0;)
            merged = _replicas.Sum(replica => _replicas.Sum(other => replica.Fetch(other, 3)));
    }

    private void Check(string reader, Func<WritingReplica, string, Pin?> read)
    {
        foreach (var key in Cids.Select(CrdtPinEntry.FromCid))
        {
            var expected = _expected.Where(each => each.Key == key).OrderBy(each => each.Addition, Addition.Rank).LastOrDefault().Name;
            var pins = Array.ConvertAll(_replicas, replica => read(replica, key));
            Require(pins.All(pin => pin?.Options.Name == expected), $"{reader} does not show {expected ?? "the unpin"}");
            Require(pins.All(pin => pin?.IsEquivalentTo(pins[0]!) != false), $"{reader} has different allocations on two peers");
        }
    }

    private void Require(bool holds, string violation)
    {
        if (!holds)
            throw new ViolationException($"seed {seed}: invariant 3: {violation}");
    }

    private Pin CreatePin(Cid cid, int step) => Move(Pin.WithOptions(cid, new PinOptions { Name = $"write {step}" }));

    private Pin Move(Pin pin) => pin with { Allocations = [PeerId.FromBytes([0x12, 32, .. new byte[31], (byte)_random.Next(8)])] };

    private T Pick<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];
}
