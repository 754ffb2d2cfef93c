using Cluster.Model;
using Crdt;
using Libp2p;

namespace Cluster.Simulation.Tests;

/// <summary>Invariants of the simulated cluster.</summary>
internal static class Invariants
{
    /// <summary>At any moment, of every peer that does not write just now.</summary>
    public static void HoldNow(SimulatedWorld world)
    {
        foreach (var peer in world.Peers.Where(peer => peer.IsUp && peer.IsIdle))
            StateFollowsFromNodes(world, peer);
    }

    /// <summary>Checks the invariants of a healed and idle cluster.</summary>
    public static void HoldAtTheEnd(SimulatedWorld world)
    {
        var live = world.Peers.Where(peer => !peer.IsDead).ToArray();
        foreach (var peer in live)
        {
            world.Require(peer.IsIdle, () => $"peer {peer.Number} is not quiet");
            StateFollowsFromNodes(world, peer);
            foreach (var missing in peer.Missing)
            {
                world.Require(
                    !live.Any(other => MerkleCrdt.IsMerged(other.Disk.Durable, missing)), () => $"peer {peer.Number} misses node {missing}, which others have");
            }

            foreach (var node in live.SelectMany(other => other.Acknowledged))
                world.Require(MerkleCrdt.IsMerged(peer.Disk.Durable, node), () => $"peer {peer.Number} never got the acknowledged node {node}");
        }

        foreach (var peer in world.Peers)
        {
            foreach (var node in peer.Acknowledged)
                world.Require(MerkleCrdt.IsMerged(peer.Disk.Durable, node), () => $"peer {peer.Number} lost the acknowledged node {node}");
        }

        var first = live[0];
        foreach (var peer in live)
        {
            world.Require(
                StateOf(peer) == StateOf(first), () => $"peers {first.Number} and {peer.Number} differ:\n{StateOf(first)}\n--\n{StateOf(peer)}");
            world.Require(
                peer.Missing.Count > 0 || peer.Heads.SequenceEqual(first.Heads), () => $"peers {first.Number} and {peer.Number} have other heads");
        }

        AnyOrderGivesTheSame(world, first);
    }

    /// <summary>The pinset is the one that follows from the merged nodes; equal heads mean equal pinsets; the heads are the tips.</summary>
    private static void StateFollowsFromNodes(SimulatedWorld world, SimPeer peer)
    {
        var merged = Merged(world, peer);
        var expected = ReferenceModel.Text(ReferenceModel.StateOf(merged.Select(entry => entry.Made)));
        var actual = StateOf(peer);
        world.Require(expected == actual, () => $"peer {peer.Number} has\n{actual}\n-- but its nodes say\n{expected}");
        var told = ReferenceModel.Text(peer.Pins.Select(pin => KeyValuePair.Create(pin.Key, PinProtobuf.ToBytes(pin.Value))));
        world.Require(told == actual, () => $"peer {peer.Number} has\n{actual}\n-- but told the tracker\n{told}");
        if (peer.Missing.Count > 0)
            return;

        var linked = merged.SelectMany(entry => entry.Made.Node.Links).ToHashSet();
        var tips = merged.Select(entry => entry.Id).Where(id => !linked.Contains(id)).Order().ToArray();
        world.Require(tips.SequenceEqual(peer.Heads.Keys), () => $"peer {peer.Number} has the heads {string.Join(' ', peer.Heads.Keys)}, its tips are {string.Join(' ', tips)}");
        foreach (var (id, made) in merged)
        {
            world.Require(
                !peer.Heads.TryGetValue(id, out var height) || height == made.Node.Delta.Priority, () => $"peer {peer.Number} keeps head {id} with height {height}");
        }

        if (peer.Heads.Count > 1)
            world.Count("looks at several heads");
        var heads = string.Join(' ', peer.Heads.Keys);
        if (world.StateOfHeads.TryAdd(heads, actual))
            return;
        world.Count("heads seen again");
        world.Require(world.StateOfHeads[heads] == actual, () => $"the heads {heads} meant something else before");
    }

    /// <summary>All nodes of a peer once more, shuffled and repeated, into an empty replica.</summary>
    private static void AnyOrderGivesTheSame(SimulatedWorld world, SimPeer peer)
    {
        var nodes = Merged(world, peer).Select(entry => entry.Id).ToArray();
        var known = nodes.ToHashSet();
        var disk = new SimDisk();
        var core = MerkleCrdt.Open(disk.Seen);
        world.Random.Shuffle(nodes);
        void Write(Action<ICrdtTransaction, CrdtOutput> change, CrdtOutput output)
        {
            var transaction = disk.Begin();
            change(transaction, output);
            transaction.Commit();
        }

        var output = new CrdtOutput();
        Write((transaction, o) => core.HeadsReceived(transaction, nodes, o), output);
        List<BlockId> open = [.. output.Fetches, .. output.Fetches.Where(_ => world.Random.Next(3) == 0)];
        while (open.Count > 0)
        {
            var at = world.Random.Next(open.Count);
            var id = open[at];
            open.RemoveAt(at);
            if (!known.Contains(id))
                continue; // lost with its author
            var step = new CrdtOutput();
            Write((transaction, o) => core.BlockArrived(transaction, id, world.Nodes[id].Bytes, o), step);
            open.AddRange(step.Fetches);
            if (world.Random.Next(60) == 0)
            {
                disk.Sync();
                core = MerkleCrdt.Open(disk.Seen);
                var again = new CrdtOutput();
                Write((transaction, o) => core.HeadsReceived(transaction, nodes, o), again);
                open.AddRange(again.Fetches);
            }
        }

        world.Require(ReferenceModel.Text(MerkleCrdt.All(disk.Seen)) == StateOf(peer), () => "another order of the same nodes gives another state");
    }

    private static List<(BlockId Id, MadeNode Made)> Merged(SimulatedWorld world, SimPeer peer) =>
        [.. world.Nodes.Where(node => MerkleCrdt.IsMerged(peer.Disk.Seen, node.Key)).Select(node => (node.Key, node.Value))];

    private static string StateOf(SimPeer peer) => ReferenceModel.Text(MerkleCrdt.All(peer.Disk.Seen));
}
