using Cluster.Consensus.Undo;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Simulation.Tests.Content;
using Cluster.Storage;
using Ipld;

namespace Cluster.Simulation.Tests.Undo;

/// <summary>Adds, renames, unpins and restores on the product's store, between restarts and garbage collections.</summary>
internal sealed class UndoScenario(PinStore store, ContentWorld world, int seed, BrokenUndoRule broken)
{
    public static readonly TimeSpan Grace = TimeSpan.FromMinutes(10);

    // A restore must reach a running holder before its grace ends.
    private static readonly TimeSpan MaxLag = TimeSpan.FromMinutes(1);

    private readonly UndoPeer[] _peers = [.. world.Peers.Select(peer => new UndoPeer(world, peer.Id, broken))];
    private readonly Dictionary<Cid, Pin> _written = [];
    private readonly Dictionary<Cid, DateTimeOffset> _removed = [];

    public void Run()
    {
        Array.ForEach(_peers, Follow);
        for (var step = 0; step < 60; step++)
        {
            Change(Cid.FromBytes([1, 0x55, 0, 5, .. BitConverter.GetBytes(seed), (byte)world.Random.Next(6)]), $"name{step}");
            if (world.Random.Next(4) == 0)
                world.Pick(_peers).Kill();
            world.Pick(_peers).Ipfs.CollectGarbage();
            world.Run(TimeSpan.FromSeconds(Math.Pow(world.Random.NextDouble(), 3) * 200));
        }

        world.Run(Grace * 2);
        foreach (var (peer, pin) in _peers.SelectMany(peer => _written.Values.Select(pin => (peer, pin))))
        {
            peer.Ipfs.CollectGarbage();
            if (_removed.ContainsKey(pin.Cid))
                world.Require(!peer.Ipfs.Pins.Contains(pin.Cid), $"seed {seed}: {pin.Cid} stays pinned after its grace");
            else
                Require(pin.IsRemoteFor(peer.Id) || peer.Ipfs.HasCopy(pin.Cid), pin.Cid, "bytes");
        }
    }

    private void Follow(UndoPeer peer) => world.Within(MaxLag.TotalSeconds, () =>
    {
        peer.Step();
        Follow(peer);
    });

    private void Change(Cid cid, string name)
    {
        if (!_written.TryGetValue(cid, out var pin))
            Add(cid, name);
        else if (!_removed.TryGetValue(cid, out var removedAt))
            Write(cid, world.Random.Next(3) == 0 ? pin with { Options = pin.Options with { Name = name } } : null);
        else if (world.Now - removedAt < Grace - MaxLag)
            Restore(pin);
    }

    private void Add(Cid cid, string name)
    {
        world.Files[cid] = [world.Random.Next(2), 2 + world.Files.Count];
        UndoPeer[] holders = [.. _peers.OrderBy(_ => world.Random.Next()).Take(1 + world.Random.Next(2))];
        foreach (var peer in holders)
            Assert.True(world.Files[cid].All(peer.Ipfs.TryPut) && peer.Ipfs.TryPin(cid, []));
        var options = new PinOptions { Name = name, Replication = new(holders.Length, holders.Length) };
        Write(cid, Pin.WithOptions(cid, options) with { Allocations = [.. holders.Select(peer => peer.Id)] });
    }

    private void Restore(Pin expected)
    {
        var removed = store.History.Find(expected.Cid);
        Require(removed is not null, expected.Cid, "record");
        var pin = RestoreRule.Plan(removed!.Pin, [], isRequested: false, isNamed: true, GoTime.FromDateTimeOffset(world.Now)).Pin;
        if (broken == BrokenUndoRule.RestoreAllocatesAnew)
            pin = pin with { Allocations = [world.Pick(_peers).Id] };
        Require(Describe(pin) == Describe(expected), pin.Cid, "options and allocations");
        Require(_peers.All(peer => pin.IsRemoteFor(peer.Id) || peer.Ipfs.HasCopy(pin.Cid)), pin.Cid, "bytes");
        _removed.Remove(pin.Cid);
        Write(pin.Cid, pin);

        static string Describe(Pin pin) => $"{pin.Options.Name} {pin.Options.Replication} {string.Join(' ', pin.Allocations!)}";
    }

    private void Write(Cid cid, Pin? pin)
    {
        using var transaction = store.Begin();
        if (pin is not null)
            transaction.Put(_written[cid] = pin);
        else if (transaction.Remove(cid))
            _removed[cid] = world.Now;
        transaction.Commit(Durability.Buffered);
        Array.ForEach(_peers, peer => peer.Send(cid, pin));
    }

    private void Require(bool holds, Cid cid, string lost) => world.Require(holds, $"seed {seed}: invariant 10: {cid} has lost its {lost}");
}
