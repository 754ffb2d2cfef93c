using Cluster.Consensus.Census;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>
/// The product's coordinator, on a peer that holds nothing, and simulated machines that fetch and release by its pinset. It has what the
/// simulated cluster lacks: faults that never end, full disks, and peers of v1.1.6.
/// </summary>
internal sealed class RepairWorld : IAsyncDisposable
{
    private readonly Random _random;
    private MoveStarter _starter = null!;
    private MoveFinisher _finisher = null!;
    private int _added;

    public RepairWorld(Random random, RepairFlaw flaw, int machines, int regions, bool repairs)
    {
        (_random, Flaw) = (random, flaw);
        Machines = [.. Enumerable.Range(1, machines).Select(number => new RepairMachine(number, $"r{number % regions}", IsLegacy()))];
        Copies = new RepairCopies(this);
        var options = new ClusterOptions
        {
            AllocateBy = ["tag:group", "freespace"],
            ConcurrentMoves = 2,
            DisableRepinning = !repairs && flaw != RepairFlaw.IgnoresDisableRepinning,
        };
        Coordinator = new TestPeer(
            flaw == RepairFlaw.ReplacesOnlyDeadPeers ? options with { RepairDelay = TimeSpan.FromDays(1000) } : options,
            wrap: static inner => new FakePeersetConsensus(inner, TestPeer.Self) { HasExplicitPeerset = true },
            replace: services =>
                services.AddSingleton<ICopyCensus>(Copies).AddSingleton<IMovePeers>(Copies).AddSingleton<ICopyConfirmer>(Copies));
        var peerset = (FakePeersetConsensus)Coordinator.Consensus;
        peerset.Members.UnionWith(Machines.Select(machine => machine.Id));
        peerset.Trusted.UnionWith(peerset.Members);
        Coordinator.Readiness.SetReady();
        PublishMetrics();
        Restart();

        bool IsLegacy() => random.Next(4) == 0;
    }

    public RepairFlaw Flaw { get; }

    public TestPeer Coordinator { get; }

    public RepairMachine[] Machines { get; }

    public RepairCopies Copies { get; }

    public List<Pin> Pins => [.. Coordinator.Copies.List()];

    /// <summary>The number of changes of the pinset besides the added pins.</summary>
    public long Writes => (long)Coordinator.State.Totals.Sequence - _added;

    public RepairMachine Get(PeerId id) => Machines.Single(machine => machine.Id == id);

    /// <summary>Lets the coordinator forget all that is not in the pinset.</summary>
    public void Restart()
    {
        var election = Coordinator.Create<MoveCoordinator>();
        _starter = Coordinator.Create<MoveStarter>(election, Coordinator.Create<FaultClock>());
        _finisher = Coordinator.Create<MoveFinisher>(election);
    }

    /// <summary>Adds pins whose holders have their copies already.</summary>
    public async Task AddAsync(IEnumerable<(int Minimum, RepairMachine[] Holders)> placements)
    {
        List<Pin> pins = [];
        foreach (var (minimum, holders) in placements)
        {
            var pin = TestPeer.Request(_random.Next(), TestPeer.Factors(minimum, holders.Length));
            pins.Add(pin with { Allocations = [.. holders.Select(machine => machine.Id)] });
            Array.ForEach(holders, machine => machine.Copies[pin.Cid] = CopyState.Good);
        }

        _added += pins.Count;
        await Coordinator.ForceAsync([.. pins]);
    }

    /// <summary>Lets five minutes pass, in which the coordinator does what it can, and most machines follow the pinset.</summary>
    public async Task StepAsync()
    {
        Coordinator.Clock.Advance(TimeSpan.FromMinutes(5));
        PublishMetrics();
        for (var steps = 0; await _starter.StepAsync(default) | await _finisher.StepAsync(default); steps++)
            Assert.InRange(steps, 0, 1000);
        if (Flaw == RepairFlaw.OneWrite && Pins.FindAll(pin => pin.LeavingPeers.Count > 0) is [_, ..] moving)
            await Coordinator.ForceAsync([.. moving.Select(pin => pin with { Allocations = pin.GetStayingPeers(), LeavingPeers = [] })]);
        foreach (var pin in Pins)
        {
            foreach (var machine in Machines.Where(machine => machine.IsUp && _random.Next(4) > 0))
                Track(machine, pin);
        }
    }

    public ValueTask DisposeAsync() => Coordinator.DisposeAsync();

    /// <summary>Publishes metrics that expire before the next step.</summary>
    private void PublishMetrics()
    {
        var metric = new Metric { Valid = true, Expire = GoTime.Now(Coordinator.Clock).UnixNanoseconds + 60_000_000_000 };
        Coordinator.Metrics.Reset(Machines.Where(machine => !machine.IsDead).SelectMany(Measure));

        IEnumerable<Metric> Measure(RepairMachine machine)
        {
            var own = metric with { Peer = machine.Id };
            var region = Flaw == RepairFlaw.IgnoresRegions ? "one" : machine.Region;
            var ping = $$"""{"ipfs_id":"ipfs-{{machine.Id}}","ipfs_down":{{(machine.IsIpfsDown ? "true" : "false")}} }""";
            yield return own with { Name = "ping", Value = ping };
            yield return own with { Name = "tag:group", Value = region, Partitionable = true };
            if (machine.IsUp)
                yield return own with { Name = "freespace", Value = $"{1L << 40}", Weight = 1L << 40 };
        }
    }

    private void Track(RepairMachine machine, Pin pin)
    {
        if (pin.IsAllocatedTo(machine.Id))
        {
            var canFetch = !machine.IsFull && Machines.Any(other => other.Has(pin.Cid));
            if (machine.Copies.GetValueOrDefault(pin.Cid) is CopyState.Unspecified or CopyState.Failed)
                machine.Copies[pin.Cid] = canFetch ? CopyState.Good : CopyState.Failed;
        }
        else if (machine.IsLegacy || !machine.Has(pin.Cid)
            || pin.Allocations!.Count(id => Get(id).Has(pin.Cid)) >= pin.Options.Replication.Minimum)
        {
            machine.Copies.Remove(pin.Cid);
        }
    }
}
