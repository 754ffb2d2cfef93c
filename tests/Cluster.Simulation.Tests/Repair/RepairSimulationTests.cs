using Cluster.Consensus.Census;
using Cluster.Consensus.Placement;
using Cluster.Model;
using CopyState = Cluster.Contracts.V1.CopyState;
using MoveStage = Cluster.Contracts.V1.MoveStage;
using PinHealth = Cluster.Contracts.V1.PinHealth;

namespace Cluster.Simulation.Tests.Repair;

/// <summary>A rule that a run breaks on purpose.</summary>
public enum RepairFlaw
{
    None,
    ReplacesOnlyDeadPeers,
    OneWrite,
    IgnoresDisableRepinning,
    DrainEndsBeforeCopiesExist,
    IgnoresRegions,
    SkipsShares,
}

/// <summary>
/// Invariant 6: once faults end, with repair on and one good copy, each pin reaches as much of its minimum as fits. Then writes stop.
/// Invariant 7: with <c>disable_repinning</c> and no command, allocations never change.
/// Invariant 8: a drained peer can be destroyed without degrading any pin.
/// Invariant 9: no move of a rebalance lowers the number of regions, and equal peers get shares within 10%.
/// </summary>
public sealed class RepairSimulationTests
{
    public static TheoryData<int> Invariants => [6, 7, 8, 9];

    [Theory, MemberData(nameof(Invariants))]
    public void An_invariant_holds(int invariant) => Run(invariant, 200, RepairFlaw.None);

    [Theory, MemberData(nameof(Invariants)), Trait("Category", "Long")]
    public void An_invariant_holds_for_many_seeds(int invariant) => Run(invariant, 10_000, RepairFlaw.None);

    [Theory]
    [InlineData(6, RepairFlaw.ReplacesOnlyDeadPeers)]
    [InlineData(6, RepairFlaw.OneWrite)]
    [InlineData(7, RepairFlaw.IgnoresDisableRepinning)]
    [InlineData(8, RepairFlaw.OneWrite)]
    [InlineData(8, RepairFlaw.DrainEndsBeforeCopiesExist)]
    [InlineData(9, RepairFlaw.IgnoresRegions)]
    [InlineData(9, RepairFlaw.SkipsShares)]
    public void A_broken_rule_violates_an_invariant(int invariant, RepairFlaw flaw) =>
        Assert.Throws<ViolationException>(() => Run(invariant, 200, flaw));

    private static void Run(int invariant, int seeds, RepairFlaw flaw)
    {
        for (var seed = 1; seed <= seeds; seed++)
        {
            var random = new Random(seed);
            var violation = invariant switch
            {
                8 => Drain(random, flaw),
                9 => Rebalance(random, flaw),
                _ => InjectFaults(random, flaw, repairs: invariant == 6),
            };
            if (violation is not null)
                throw new ViolationException($"seed {seed}: invariant {invariant}: {violation}");
        }
    }

    private static RepairWorld CreateWorld(Random random, RepairFlaw flaw, int peers, bool repairs)
    {
        var world = new RepairWorld(random, flaw, peers, random.Next(1, 4)) { Repairs = repairs };
        for (var i = 0; i < 6; i++)
        {
            var minimum = random.Next(1, 4);
            world.Add(minimum, [.. world.Peers.OrderBy(_ => random.Next()).Take(minimum + random.Next(2))]);
        }

        return world;
    }

    private static string? InjectFaults(Random random, RepairFlaw flaw, bool repairs)
    {
        var world = CreateWorld(random, flaw, random.Next(3, 7), repairs);
        for (var step = 0; step < 20; step++)
        {
            var peer = world.Peers[random.Next(world.Peers.Length)];
            var cid = world.Pins.Keys.ElementAt(random.Next(world.Pins.Count));
            Action[] faults =
            [
                () => peer.IsDead = true, () => peer.IsIpfsDown = true, () => peer.IsFull = true, peer.Copies.Clear, world.Restart,
                () => peer.Copies[cid] = peer.Has(cid) ? CopyState.Damaged : CopyState.Failed, world.Partition,
            ];
            if (random.Next(3) == 0)
                peer.IsDead = peer.IsIpfsDown = peer.IsFull = false;
            else
                faults[random.Next(faults.Length)]();
            world.Step();
        }

        if (!repairs)
            return world.Writes > 0 ? "allocations have changed" : null;
        for (int step = 0, quiet = 0; quiet < 15; step++)
        {
            var writes = world.Writes;
            world.Step();
            quiet = world.Writes == writes ? quiet + 1 : 0;
            if (step == 150)
                return "the writes do not stop";
        }

        return world.Pins.Values.Any(IsShort) ? "a pin has fewer copies than fit" : null;

        bool IsShort(Pin pin) => world.Count(pin).Count is { Good: > 0 } count && count.Good < count.Needed && world.Peers.Any(
            peer => peer is { IsUp: true, IsFull: false }
                && peer.Copies.GetValueOrDefault(pin.Cid) is CopyState.Unspecified or CopyState.Failed);
    }

    private static string? Drain(Random random, RepairFlaw flaw)
    {
        var world = CreateWorld(random, flaw, random.Next(5, 7), repairs: random.Next(2) == 0);
        var drained = world.Peers[0];
        drained.IsDraining = true;
        world.Peers[1].IsFull = random.Next(2) == 0;
        for (var step = 0; step < 150; step++)
        {
            if (random.Next(10) == 0)
                world.Restart();

            // A peer that releases at once loses its copy when the other side's record wins, with or without a drain.
            if (step < 5 && random.Next(3) == 0 && !world.Peers.Any(peer => peer.IsLegacy))
                world.Partition();
            world.Step();
            var view = world.CreateView();
            var stages = world.Pins.Values
                .Select(pin => MoveStatus.FromDrain(world.Count(pin, drained), StopRisk.None, drained.Id, view).Stage);
            var isHasty = flaw == RepairFlaw.DrainEndsBeforeCopiesExist;
            if (!stages.All(stage => isHasty ? stage != MoveStage.Queued : stage == MoveStatus.Completed.Stage))
                continue;
            drained.IsDead = true;
            return world.Pins.Values.Any(pin => world.Count(pin).Count.Health != PinHealth.Healthy) ? "a pin is degraded" : null;
        }

        return "the drain does not end";
    }

    private static string? Rebalance(Random random, RepairFlaw flaw)
    {
        const int MeanCopies = 12;
        var (peers, regions) = new[] { (3, 1), (4, 1), (4, 2), (3, 2), (3, 3) }[random.Next(5)];
        var world = new RepairWorld(random, flaw, peers, regions);
        for (var i = 0; i < peers * MeanCopies / 2; i++)
            world.Add(2, [.. world.Peers.OrderBy(peer => random.Next(peer == world.Peers[^1] ? 1000 : 100)).Take(2)]);
        var (view, truth) = (world.CreateView(showsRegions: flaw != RepairFlaw.IgnoresRegions), world.CreateView().Metrics);
        for (int pass = 0, writes = -1; writes != world.Writes; pass++)
        {
            if (pass == 20)
                return "the writes do not stop";
            writes = world.Writes;
            const long Capacity = 2 * MeanCopies * RepairWorld.PinBytes;
            var planner = new BalancePlanner(
                [.. world.Peers.Select(peer => new PeerUsage(peer.Id, Capacity, CountPins(peer) * RepairWorld.PinBytes, Capacity))], 1);
            foreach (var pin in world.Pins.Values.Select(pin => world.Count(pin)).ToList())
            {
                var move = planner.PlanRegions(pin, view) ?? (flaw == RepairFlaw.SkipsShares ? null : planner.PlanShares(pin, view));
                if (move is null)
                    continue;
                if (truth.CountRegions(move.Write.Allocations.Except(move.Replaced)) < truth.CountRegions(pin.Pin.Allocations!))
                    return "a move lowers the number of regions";
                world.Write(move.Write);
            }

            while (world.Pins.Values.Any(pin => pin.LeavingPeers.Count > 0))
                world.Step();
        }

        // A peer that is alone in its region is no equal of the others.
        return world.Pins.Values.Any(pin => truth.CountRegions(pin.Allocations!) < Math.Min(2, regions)) ? "a pin is in one region"
            : peers % regions == 0 && world.Peers.Any(peer => Math.Abs(CountPins(peer) - MeanCopies) > MeanCopies * 0.1) ? "shares differ"
            : null;

        int CountPins(RepairPeer peer) => world.Pins.Values.Count(pin => pin.IsAllocatedTo(peer.Id));
    }
}
