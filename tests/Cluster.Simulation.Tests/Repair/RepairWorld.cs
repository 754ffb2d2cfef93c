using Cluster.Consensus;
using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Placement;
using Cluster.Model;
using Ipld;
using Libp2p;
using CopyState = Cluster.Contracts.V1.CopyState;
using PinHealth = Cluster.Contracts.V1.PinHealth;

namespace Cluster.Simulation.Tests.Repair;

/// <summary>A machine of the simulation.</summary>
internal sealed class RepairPeer(int number, string region, bool isLegacy)
{
    public PeerId Id { get; } = PeerId.FromBytes([0, 36, 8, 1, 0x12, 32, .. new byte[31], (byte)number]);

    public string Region => region;

    /// <summary>Whether it releases at once, as v1.1.6 does.</summary>
    public bool IsLegacy => isLegacy;

    public bool IsDead { get; set; }

    public bool IsIpfsDown { get; set; }

    /// <summary>Whether its disk is full while its metrics show room.</summary>
    public bool IsFull { get; set; }

    public bool IsDraining { get; set; }

    public bool IsUp => !IsDead && !IsIpfsDown;

    public Dictionary<Cid, CopyState> Copies { get; } = [];

    public bool Has(Cid cid) => IsUp && Copies.GetValueOrDefault(cid) == CopyState.Good;
}

/// <summary>Machines that fetch and release by one pinset, and a coordinator made of the product's planners, clock and window.</summary>
internal sealed class RepairWorld
{
    public const long PinBytes = 16 << 20;

    private readonly FakeTimeProvider _time = new();
    private readonly Random _random;
    private readonly RepairFlaw _flaw;
    private FaultClock _faults = null!;
    private MoveWindow _window = null!;

    public RepairWorld(Random random, RepairFlaw flaw, int peers, int regions)
    {
        (_random, _flaw) = (random, flaw);
        Peers = [.. Enumerable.Range(0, peers).Select(number => new RepairPeer(number, $"r{number % regions}", random.Next(4) == 0))];
        Restart();
    }

    public RepairPeer[] Peers { get; }

    public Dictionary<Cid, Pin> Pins { get; private set; } = [];

    public bool Repairs { get; init; }

    public int Writes { get; private set; }

    public void Restart() => (_faults, _window) = (new(new ClusterOptions(), _time), new(2, _time));

    public void Add(int minimum, RepairPeer[] holders)
    {
        var cid = Cid.FromBytes([1, 0x55, 0, 8, .. BitConverter.GetBytes(_random.NextInt64())]);
        var pin = Pin.WithOptions(cid, new PinOptions { Replication = new(minimum, holders.Length) });
        Pins[cid] = pin with { Allocations = [.. holders.Select(peer => peer.Id)] };
        foreach (var peer in holders)
            peer.Copies[cid] = CopyState.Good;
    }

    public void Write(Reallocation write)
    {
        Pins[write.Stored.Cid] = write.Result;
        Writes++;
    }

    public PlacementView CreateView(bool showsRegions = true)
    {
        var metrics = Peers.Where(peer => peer.IsUp).SelectMany(peer =>
        {
            var space = new Metric { Name = "freespace", Peer = peer.Id, Value = "1", Weight = 1, Valid = true, Expire = long.MaxValue };
            return new[] { space, space with { Name = "tag:group", Value = showsRegions ? peer.Region : "one", Partitionable = true } };
        });
        return new PlacementView(PeerMetrics.Create(metrics, ["tag:group", "freespace"], GoTime.Now(_time)))
        {
            Repairs = Repairs || _flaw == RepairFlaw.IgnoresDisableRepinning,
            Draining = [.. Peers.Where(peer => peer.IsDraining).Select(peer => peer.Id)],
            IsOverdue = (cid, copy) => _faults.IsOverdue(cid, copy) && (_flaw != RepairFlaw.ReplacesOnlyDeadPeers || Get(copy.Peer).IsDead),
        };
    }

    public PinCensus Count(Pin pin, RepairPeer? leaving = null)
    {
        var holders = Peers.Where(peer => pin.IsAllocatedTo(peer.Id) || peer.Has(pin.Cid));
        var copies = holders.Select(peer => new PeerCopy(peer.Id, GetState(peer))
        {
            Size = PinBytes,
            Error = peer.IsFull ? "no space left" : string.Empty,
        }).ToList();
        var (good, needed) = (Peers.Count(peer => peer.Has(pin.Cid)), pin.Options.Replication.Minimum);
        var count = new CopyCount(
            good >= needed ? PinHealth.Healthy : PinHealth.Degraded, good, needed, good - (leaving?.Has(pin.Cid) == true ? 1 : 0),
            copies.Any(copy => copy.Peer == leaving?.Id),
            copies.Any(copy => copy.State is CopyState.Absent or CopyState.Failed or CopyState.Damaged));
        return new(pin, count, copies);

        CopyState GetState(RepairPeer peer) => !peer.IsUp ? CopyState.Absent
            : pin.IsAllocatedTo(peer.Id) ? peer.Copies.GetValueOrDefault(pin.Cid, CopyState.Waiting) : CopyState.Retained;
    }

    /// <summary>Lets five minutes pass.</summary>
    public void Step()
    {
        _time.Advance(TimeSpan.FromMinutes(5));
        _faults.Observe(Peers.Where(peer => peer.IsDead).Select(peer => peer.Id), Peers.Where(peer => !peer.IsUp).Select(peer => peer.Id));
        var view = CreateView();
        var census = Pins.Values.ToDictionary(pin => pin.Cid, pin => Count(pin));
        _window.Update(census);
        foreach (var move in _window.SelectFitting(census.Values.Select(pin => ReplicaPlanner.Plan(pin, view)).OfType<Move>()))
        {
            var write = move.Write;
            Write(_flaw == RepairFlaw.OneWrite ? new(write.Stored, [.. write.Allocations.Except(write.LeavingPeers)]) : write);
            _window.Add(move);
        }

        foreach (var pin in Pins.Values.ToList())
        {
            foreach (var peer in Peers.Where(peer => peer.IsUp && _random.Next(4) > 0))
                Track(peer, pin);
            if (ReplicaPlanner.PlanFinish(pin, peer => Get(peer).Has(pin.Cid)) is { } finish)
                Write(finish);
        }
    }

    /// <summary>Splits the peers. Each side takes the other for dead and has a coordinator; then either record of a pin wins.</summary>
    public void Partition()
    {
        var live = Array.FindAll(Peers, peer => !peer.IsDead);
        var left = Array.FindAll(live, _ => _random.Next(2) == 0);
        var common = Pins;
        var other = RunWithout(left);
        RunWithout([.. live.Except(left)]);
        foreach (var (cid, pin) in other.Where(_ => _random.Next(2) == 0))
            Pins[cid] = pin;

        Dictionary<Cid, Pin> RunWithout(RepairPeer[] unreachable)
        {
            Pins = new(common);
            Restart();
            Array.ForEach(unreachable, peer => peer.IsDead = true);
            for (var steps = _random.Next(1, 5); steps > 0; steps--)
                Step();
            Array.ForEach(unreachable, peer => peer.IsDead = false);
            return Pins;
        }
    }

    private RepairPeer Get(PeerId id) => Peers[id.Bytes[^1]];

    private void Track(RepairPeer peer, Pin pin)
    {
        if (pin.IsAllocatedTo(peer.Id))
        {
            if (peer.Copies.GetValueOrDefault(pin.Cid) is CopyState.Unspecified or CopyState.Failed)
                peer.Copies[pin.Cid] = !peer.IsFull && Peers.Any(other => other.Has(pin.Cid)) ? CopyState.Good : CopyState.Failed;
        }
        else if (peer.IsLegacy || !peer.Has(pin.Cid)
            || pin.Allocations!.Count(id => Get(id).Has(pin.Cid)) >= pin.Options.Replication.Minimum)
        {
            peer.Copies.Remove(pin.Cid);
        }
    }
}
