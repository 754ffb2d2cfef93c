using Cluster.Consensus.Census;
using Cluster.Consensus.Placement;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using MoveStage = Cluster.Contracts.V1.MoveStage;

namespace Cluster.Consensus.Tests.Placement;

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
[Trait("Category", "Slow")]
public sealed class RepairSimulationTests
{
    private const int UsualSeeds = 25;

    public static TheoryData<int> Invariants => [6, 7, 8, 9];

    [Theory, MemberData(nameof(Invariants))]
    public async Task An_invariant_holds(int invariant) => Assert.Null(await FindViolationAsync(invariant, UsualSeeds, RepairFlaw.None));

    [Theory, MemberData(nameof(Invariants)), Trait("Category", "Long")]
    public async Task An_invariant_holds_for_many_seeds(int invariant) =>
        Assert.Null(await FindViolationAsync(invariant, 1000, RepairFlaw.None));

    [Theory]
    [InlineData(6, RepairFlaw.ReplacesOnlyDeadPeers)]
    [InlineData(6, RepairFlaw.OneWrite)]
    [InlineData(7, RepairFlaw.IgnoresDisableRepinning)]
    [InlineData(8, RepairFlaw.OneWrite)]
    [InlineData(8, RepairFlaw.DrainEndsBeforeCopiesExist)]
    [InlineData(9, RepairFlaw.IgnoresRegions)]
    [InlineData(9, RepairFlaw.SkipsShares)]
    public async Task A_broken_rule_violates_an_invariant(int invariant, RepairFlaw flaw) =>
        Assert.NotNull(await FindViolationAsync(invariant, 200, flaw));

    private static async Task<string?> FindViolationAsync(int invariant, int seeds, RepairFlaw flaw)
    {
        for (var seed = 1; seed <= seeds; seed++)
        {
            var random = new Random(seed);
            var violation = await (invariant switch
            {
                8 => DrainAsync(random, flaw),
                9 => RebalanceAsync(random, flaw),
                _ => InjectFaultsAsync(random, flaw, repairs: invariant == 6),
            });
            if (violation is not null)
                return $"seed {seed}: {violation}";
        }

        return null;
    }

    private static async Task<RepairWorld> CreateWorldAsync(Random random, RepairFlaw flaw, int machines, bool repairs)
    {
        var world = new RepairWorld(random, flaw, machines, random.Next(1, 4), repairs);
        await world.AddAsync(Enumerable.Range(0, 6).Select(_ => random.Next(1, 4))
            .Select(minimum => (minimum, world.Machines.OrderBy(_ => random.Next()).Take(minimum + random.Next(2)).ToArray())));
        return world;
    }

    private static async Task<string?> InjectFaultsAsync(Random random, RepairFlaw flaw, bool repairs)
    {
        await using var world = await CreateWorldAsync(random, flaw, random.Next(3, 7), repairs);
        var cids = world.Pins.ConvertAll(pin => pin.Cid);
        for (var step = 0; step < 20; step++)
        {
            var (machine, cid) = (world.Machines[random.Next(world.Machines.Length)], cids[random.Next(cids.Count)]);
            Action[] faults =
            [
                () => machine.IsDead = true, () => machine.IsIpfsDown = true, () => machine.IsFull = true, machine.Copies.Clear,
                () => machine.Copies[cid] = machine.Has(cid) ? CopyState.Damaged : CopyState.Failed, world.Restart,
            ];
            if (random.Next(3) == 0)
                machine.IsDead = machine.IsIpfsDown = machine.IsFull = false;
            else
                faults[random.Next(faults.Length)]();
            await world.StepAsync();
        }

        if (!repairs)
            return world.Writes > 0 ? "allocations have changed" : null;
        for (int step = 0, quiet = 0; quiet < 15; step++)
        {
            var writes = world.Writes;
            await world.StepAsync();
            quiet = world.Writes == writes ? quiet + 1 : 0;
            if (step == 150)
                return "the writes do not stop";
        }

        return world.Pins.Any(IsShort) ? "a pin has fewer copies than fit" : null;

        bool IsShort(Pin pin) => world.Copies.Count(pin, []).Count is { Good: > 0 } count && count.Good < count.Needed
            && world.Machines.Any(machine => machine is { IsUp: true, IsFull: false }
                && machine.Copies.GetValueOrDefault(pin.Cid) is CopyState.Unspecified or CopyState.Failed);
    }

    private static async Task<string?> DrainAsync(Random random, RepairFlaw flaw)
    {
        await using var world = await CreateWorldAsync(random, flaw, random.Next(5, 7), repairs: random.Next(2) == 0);
        var drained = world.Machines[0];
        await world.Coordinator.Get<PlacementCommands>().StartAsync(ClusterJobType.Drain, drained.Id, default);
        world.Machines[1].IsFull = random.Next(2) == 0;
        for (var step = 0; step < 150; step++)
        {
            if (random.Next(10) == 0)
                world.Restart();
            await world.StepAsync();
            var view = world.Coordinator.Placement.CreateView();
            var stages = world.Pins
                .Select(pin => MoveStatus.FromDrain(world.Copies.Count(pin, [drained.Id]), StopRisk.None, drained.Id, view).Stage);
            var isHasty = flaw == RepairFlaw.DrainEndsBeforeCopiesExist;
            if (!stages.All(stage => isHasty ? stage != MoveStage.Queued : stage == MoveStatus.Completed.Stage))
                continue;
            drained.IsDead = true;
            return world.Pins.Any(pin => world.Copies.Count(pin, []).Count.Health != PinHealth.Healthy) ? "a pin is degraded" : null;
        }

        return "the drain does not end";
    }

    private static async Task<string?> RebalanceAsync(Random random, RepairFlaw flaw)
    {
        const int MeanCopies = 12;
        var (machines, regions) = new[] { (3, 1), (4, 1), (4, 2), (3, 2), (3, 3) }[random.Next(5)];
        await using var world = new RepairWorld(random, flaw, machines, regions, repairs: false);
        await world.AddAsync(Enumerable.Range(0, machines * MeanCopies / 2).Select(_ =>
            (2, world.Machines.OrderBy(machine => random.Next(machine == world.Machines[^1] ? 1000 : 100)).Take(2).ToArray())));
        await world.Coordinator.Get<PlacementCommands>().StartAsync(ClusterJobType.Rebalance, default, default);
        for (var step = 0; world.Coordinator.State.Jobs.All.Any() || world.Pins.Any(pin => pin.LeavingPeers.Count > 0); step++)
        {
            if (step == 150)
                return "the rebalance does not end";
            var before = world.Pins.ToDictionary(pin => pin.Cid, CountRegions);
            await world.StepAsync();
            if (world.Pins.Any(pin => CountRegions(pin) < before[pin.Cid]))
                return "a move lowers the number of regions";
        }

        // A machine that is alone in its region is no equal of the others.
        var pins = world.Pins;
        return pins.Any(pin => CountRegions(pin) < Math.Min(2, regions)) ? "a pin is in one region"
            : machines % regions == 0 && world.Machines.Any(IsUneven) ? "shares differ"
            : null;

        int CountRegions(Pin pin) => pin.GetStayingPeers().Select(peer => world.Get(peer).Region).Distinct().Count();

        bool IsUneven(RepairMachine machine) => Math.Abs(pins.Count(pin => pin.IsAllocatedTo(machine.Id)) - MeanCopies) > MeanCopies * 0.1;
    }
}
