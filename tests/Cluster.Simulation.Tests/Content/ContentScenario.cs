using Cluster.Model;
using Ipld;

namespace Cluster.Simulation.Tests.Content;

/// <summary>Adds and moves files among faults, then ends the faults and checks that the copies are where they are allocated.</summary>
internal sealed class ContentScenario(ContentWorld world)
{
    private const int Steps = 300;
    private const int MaxFiles = 5;

    private readonly Dictionary<Cid, int> _minimums = [];

    public void Run()
    {
        foreach (var peer in world.Peers)
            peer.Start();
        for (var step = 0; step < Steps; step++)
        {
            var peer = world.Pick(world.Peers);
            if (step % (Steps / MaxFiles) == 0)
                Add(peer);
            else
                Disturb(peer);
            world.Pick(world.Peers).Ipfs.CollectGarbage();
            world.Run(TimeSpan.FromSeconds(world.Random.Next(12)));
        }

        Heal();
        world.Run(TimeSpan.FromMinutes(20));
        foreach (var cid in _minimums.Keys.Where(cid => !world.DamagedBlocks.Overlaps(world.Files[cid])))
        {
            var pin = world.Writes.Last(write => write.Cid == cid);

            // A failed add may have left a record without any copy.
            if (world.Peers.Any(peer => peer.Ipfs.HasCopy(cid)))
                world.Require(world.Peers.All(peer => peer.Ipfs.HasCopy(cid) != pin.IsRemoteFor(peer.Id)), $"{cid} is misplaced");
        }
    }

    private void Add(ContentPeer gateway)
    {
        var number = world.Files.Count;
        var cid = Cid.FromBytes([1, 0x55, 0, 1, (byte)number]);
        var minimum = 1 + world.Random.Next(2);
        world.Files[cid] = [2 * number, (2 * number) + 1, (2 * number) + 2];
        new SimAdd(world, gateway, Allocate(cid, minimum), isLocal: world.Random.Next(5) == 0, () => _minimums[cid] = minimum).Start();
    }

    private Pin Allocate(Cid cid, int minimum)
    {
        var factor = world.Random.Next(10) switch { 0 => -1, 1 => minimum + 1, _ => minimum };
        return Pin.WithOptions(cid, new PinOptions { Replication = new ReplicationFactors(factor, factor) }) with
        {
            Allocations = [.. world.Peers.OrderBy(_ => world.Random.Next()).Take(factor).Select(peer => peer.Id)],
        };
    }

    private void Disturb(ContentPeer peer)
    {
        switch (world.Random.Next(200))
        {
            case < 1:
                peer.Rot(world.Pick(world.Pick(world.Files.Values)));
                break;
            case < 9 when world.HasPowerCuts:
                peer.Ipfs.CutPower();
                peer.Start();
                break;
            case < 13:
                peer.Start();
                break;
            case < 19:
                peer.Partition = 1;
                break;
            case < 25:
                peer.Ipfs.IsFull = true;
                break;
            case < 45:
                Heal();
                break;
            case var chance when chance < (world.HasPowerCuts ? 75 : 140) && _minimums.Count > 0:
                var (cid, minimum) = world.Pick(_minimums);
                world.Write(peer, Allocate(cid, minimum));
                break;
        }
    }

    private void Heal()
    {
        foreach (var peer in world.Peers)
            (peer.Partition, peer.Ipfs.IsFull) = (0, false);
    }
}
