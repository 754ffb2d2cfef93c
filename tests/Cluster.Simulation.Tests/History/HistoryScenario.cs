using Cluster.Model;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Records;
using Crdt;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests.History;

/// <summary>
/// Four replicas with a history of up to ten nodes write, walk and merge states, through partitions, kills and restored backups. One is
/// an old one until it is upgraded. Each must always show what a replica with all its nodes shows.
/// </summary>
internal sealed class HistoryScenario(int seed, BrokenHistoryRule broken)
{
    private const int Steps = 120;
    private const int BytesPerNode = 200;

    private static readonly Cid[] Cids = [.. Enumerable.Range(0, 3).Select(static i => Cid.FromBytes([1, 0x55, 0, 1, (byte)i]))];

    private readonly Random _random = new(seed);
    private readonly Dictionary<BlockId, byte[]> _blocks = [];
    private readonly HistoryReplica[] _replicas = new HistoryReplica[4];
    private readonly HistoryReplica?[] _backups = new HistoryReplica?[4];
    private int _partition;
    private int _writers;
    private bool _hasRestored;

    public void Run()
    {
        for (var i = 0; i < _replicas.Length; i++)
            _replicas[i] = new(_blocks, broken) { Core = { Writer = i == 0 ? Guid.Empty : DrawWriter() } };
        for (var step = 0; step < Steps; step++)
        {
            var i = _random.Next(_replicas.Length);
            Step(i, _random.Next(_replicas.Length));
            CompareWithTwin(_replicas[i]);
        }

        Converge();
        CompareWithAllNodes();
    }

    private void Step(int i, int j)
    {
        var replica = _replicas[i];
        var isConnected = i != j && ((_partition >> i) & 1) == ((_partition >> j) & 1);
        switch (_random.Next(100))
        {
            case < 35:
                Write(replica, Cids[_random.Next(Cids.Length)]);
                break;
            case < 60 when isConnected:
                replica.Fetch(_replicas[j], _random.Next(2) == 0 ? 1 : _random.Next(20));
                break;
            case < 72 when isConnected:
                replica.Download(_replicas[j], _random.Next(5) == 0 ? _random.Next(12) : int.MaxValue);
                replica.Continue(_random.Next(12));
                break;
            case < 80:
                replica.Continue(_random.Next(12));
                break;
            case < 90 when !replica.IsOld:
                replica.Core.Trim(replica.Set, _random.Next(2) * _random.Next(11) * BytesPerNode, ulong.MaxValue);
                break;
            case < 92:
                _partition = _random.Next(2) * _random.Next(16);
                break;
            case < 95:
                _replicas[i] = replica.Copy(DrawWriter());
                break;
            case >= 98 when _backups[i] is { } backup:
                _replicas[i] = backup.Copy(broken == BrokenHistoryRule.RestoredReplicasKeepTheirWriter ? backup.Core.Writer : DrawWriter());
                _hasRestored = true;
                break;
            default:
                _backups[i] = replica.Copy(replica.Core.Writer);
                break;
        }
    }

    private void Write(HistoryReplica replica, Cid cid) => replica.Write(!replica.IsOld && seed % 2 == 0, (automatic, nodes) =>
    {
        var key = CrdtPinEntry.FromCid(cid);
        var pin = Pin.WithOptions(cid, new PinOptions { Name = $"write {_blocks.Count}" });
        switch (_random.Next(8))
        {
            case < 2 when replica.IsOld:
                foreach (var addition in new AdditionReader(replica.Set).Read(key))
                    nodes.Remove(DeltaTombstone.Create(key, new NodeRef(addition.Node)));
                break;
            case < 2:
                automatic.Unpin(key, replica.Core, nodes);
                break;
            case < 5 when !replica.IsOld && replica.Pins.TryGetValue(key, out var value):
                var seen = PinProtobuf.Parse(value);
                var moved = seen with { Allocations = [PeerId.FromBytes([0x12, 32, .. new byte[31], (byte)_blocks.Count])] };
                automatic.TryReallocate(AllocationChange.Create(seen, moved), nodes);
                break;
            case 5:
                automatic.Put(key, StrengtheningCodec.Write(pin), nodes);
                break;
            default:
                automatic.Put(key, PinProtobuf.ToBytes(pin), nodes);
                break;
        }
    });

    /// <summary>Acts as peers do: a state is merged only for a missing node that its source has merged.</summary>
    private void Converge()
    {
        _replicas[0].Core.Writer = DrawWriter();
        Array.ForEach(_replicas, static replica => replica.Continue(int.MaxValue));
        for (var round = 0; round < 3; round++)
        {
            foreach (var (replica, other) in _replicas.SelectMany(replica => _replicas.Except([replica]), static (a, b) => (a, b)))
            {
                replica.Fetch(other, int.MaxValue);
                if (!MissingLink.ReadAll(replica.Set).Any(link => link.IsMergedIn(other.Set)))
                    continue;
                replica.Download(other, int.MaxValue);
                replica.Continue(int.MaxValue);
                Require(!MissingLink.ReadAll(replica.Set).Any(link => link.IsMergedIn(other.Set)), "state merges do not end");
            }
        }
    }

    private void CompareWithTwin(HistoryReplica replica)
    {
        Require(replica.TwinCore.Missing.All(replica.Core.Missing.Contains), "a missing node is forgotten");
        if (replica.Core.IsMergingState)
            return;
        foreach (var key in Cids.Select(CrdtPinEntry.FromCid))
        {
            Require(GetAdditions(replica.Set, key).SequenceEqual(GetAdditions(replica.Twin, key)), "the additions differ");
            var expected = new AutomaticWrites(replica.Twin).GetVisible(key);
            Require(expected.AsSpan().SequenceEqual(replica.Pins.GetValueOrDefault(key)), "the pinset differs");
        }
    }

    private void CompareWithAllNodes()
    {
        // A restored backup takes with it the writes that had not left its replica.
        var all = (_hasRestored ? _replicas.SelectMany(static replica => replica.Known).Distinct() : _blocks.Keys)
            .ToDictionary(static id => id, id => DagNode.Parse(_blocks[id]));
        var removed = all.Values.SelectMany(static node => node.Delta.Tombstones).Select(static each => (each.Key, each.Id)).ToHashSet();
        var live = all.SelectMany(static node => node.Value.Delta.Elements, static (node, element) => (element.Key, Node: node.Key))
            .Where(each => !removed.Contains((each.Key, each.Node.ToElementId()))).ToLookup(each => each.Key, each => each.Node);
        var heads = all.Keys.Except(all.Values.SelectMany(static node => node.Links)).ToHashSet();
        foreach (var replica in _replicas)
        {
            CompareWithTwin(replica);
            Require(replica.Known.SetEquals(all.Keys), "a write is lost");
            Require(heads.SetEquals(replica.Core.HeadsToBroadcast), "the heads are wrong");
            Require(_hasRestored || replica.Core.Missing.Count == 0, "a node stays missing");
            foreach (var key in Cids.Select(CrdtPinEntry.FromCid))
                Require(GetAdditions(replica.Set, key).SequenceEqual(live[key].Order()), "a pin is lost or has returned");
            replica.Core.Trim(replica.Set, maxBytes: 0, ulong.MaxValue);
            BlockId[] stored = [.. _blocks.Keys.Where(id => MerkleCrdt.TryGetBlock(replica.Set, id, out _))];
            Require(replica.Core.Missing.Count > 0 || heads.SetEquals(stored), "other blocks than the heads stay");
            Require(BlockHistory.Read(replica.Set).Bytes == stored.Sum(id => _blocks[id].Length), "the size of the history is wrong");
        }
    }

    private static IEnumerable<BlockId> GetAdditions(ICrdtTransaction set, string key) =>
        new AdditionReader(set).Read(key).Select(static addition => addition.Node);

    private Guid DrawWriter() => new(++_writers, 0, 0, new byte[8]);

    private void Require(bool holds, string violation)
    {
        if (!holds)
            throw new ViolationException($"seed {seed}: {violation}");
    }
}
