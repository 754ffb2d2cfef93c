using Cluster.Consensus.Peerset;
using Cluster.Consensus.Placement;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Placement.MoveFixture;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Placement;

public sealed class RepairTests
{
    [Fact]
    public async Task A_dead_peer_is_replaced_at_the_alert_for_its_ping()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2, 3);
        var handler = cluster.Peer.Get<AlertHandler>();
        await cluster.PinAsync([1, 2]);
        cluster.Kill(1, alerts: false);
        foreach (var (metric, holders) in new[] { ("freespace", "1 2"), ("ping", "2 3") })
        {
            handler.Handle(new() { Metric = new() { Name = metric, Peer = Id(1).ToByteString() } });
            await cluster.RunAsync();
            Assert.Equal(holders, cluster.GetHolders());
        }

        Assert.Equal(2, cluster.Peer.Alerts.NewestFirst().Count);
        Assert.Equal(1, cluster.Writes);
    }

    [Fact]
    public async Task A_pin_with_too_few_allocations_gets_more_although_retained_copies_make_up_for_them()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2);
        await cluster.PinAsync([1], minimum: 2);
        cluster.Peer.Copies.Retained = 1;
        await cluster.RunAsync();
        Assert.Equal("1 2", cluster.GetHolders());
    }

    [Fact]
    public async Task A_peer_that_nobody_saw_die_is_replaced_after_the_sync_interval()
    {
        await using var cluster = new MoveFixture(Automatic, 2, 3);
        await cluster.PinAsync([1, 2]);
        cluster.Set(1, CopyState.Absent);
        foreach (var (minutes, holders) in new[] { (0, "1 2"), (4, "1 2"), (1, "2 3") })
        {
            cluster.Pass(TimeSpan.FromMinutes(minutes));
            await cluster.RunAsync();
            Assert.Equal(holders, cluster.GetHolders());
        }
    }

    [Theory]
    [InlineData(CopyState.Failed, "2 3")]
    [InlineData(CopyState.Damaged, "2 3")]
    [InlineData(CopyState.Waiting, "1 2")]
    [InlineData(CopyState.Unknown, "1 2")]
    public async Task A_faulty_copy_is_replaced_after_the_repair_delay(CopyState state, string expected)
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2, 3);
        await cluster.PinAsync([1, 2]);
        cluster.Set(1, state);
        foreach (var (minutes, holders) in new[] { (0, "1 2"), (5, "1 2"), (5, expected) })
        {
            cluster.Pass(TimeSpan.FromMinutes(minutes));
            await cluster.RunAsync();
            Assert.Equal(holders, cluster.GetHolders());
        }
    }

    [Fact]
    public async Task Nothing_is_written_for_enough_copies_or_for_content_that_no_peer_has()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2, 3, 4);
        await cluster.PinAsync([1, 2, 3], minimum: 2);
        await cluster.PinAsync([4]);
        cluster.Kill(1);
        cluster.Set(4, CopyState.Failed);
        for (var round = 0; round < 5; round++)
        {
            await cluster.RunAsync();
            cluster.Pass(TimeSpan.FromMinutes(5));
        }

        Assert.Equal(0, cluster.Writes);
    }

    [Fact]
    public async Task With_too_few_peers_as_many_copies_as_fit_are_made()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2, 3, 4);
        await cluster.PinAsync([1, 2, 3]);
        cluster.Kill(1);
        cluster.Kill(2);
        await cluster.RunAsync();
        Assert.Equal("1 3 4", cluster.GetHolders());
        Assert.Equal(1, (await cluster.Survey.SurveyRepairAsync(default)).Blocked);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Receivers_that_fail_are_tried_in_turn_until_one_has_its_copy(bool isDrain)
    {
        await using var cluster = new MoveFixture(Automatic, 0, 1, 2, 3, 4);
        await cluster.PinAsync([1, 2]);
        Array.ForEach([0, 3, 4], peer => cluster.Set(peer, CopyState.Failed));
        if (isDrain)
            await cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);
        else
            cluster.Kill(1);

        // While all of them fail, the writes come to an end, and the good copies stay.
        await PassHoursAsync();
        var (writes, pin) = (cluster.Writes, cluster.Peer.State.Find(Cid(1))!);
        await PassHoursAsync();
        Assert.Equal((writes, true, isDrain), (cluster.Writes, pin.IsAllocatedTo(Id(2)), pin.IsAllocatedTo(Id(1))));

        cluster.Set(3, CopyState.Good);
        await PassHoursAsync();
        Assert.Equal("2 3", cluster.GetHolders());

        async Task PassHoursAsync()
        {
            for (var round = 0; round < 24; round++)
            {
                await cluster.RunAsync();
                cluster.Pass(TimeSpan.FromMinutes(5));
            }
        }
    }

    [Fact]
    public async Task Without_a_good_copy_the_absent_holder_stays_allocated()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2);
        await cluster.PinAsync([1]);
        cluster.Set(2, CopyState.Waiting);
        cluster.Kill(1);
        await cluster.RunAsync();
        Assert.Equal("(1) 2", cluster.GetHolders());
    }

    [Fact]
    public async Task Pins_with_the_fewest_copies_get_the_slots_first()
    {
        await using var cluster = new MoveFixture(Automatic with { ConcurrentMoves = 1 }, 1, 2, 3, 4);
        await cluster.PinAsync([1, 2, 3], count: 1100);
        await cluster.PinAsync([1, 2, 0]);
        cluster.Set(0, CopyState.Waiting);
        cluster.Set(4, CopyState.Waiting);
        await cluster.Commands.StartMaintenanceAsync(Id(3), TimeSpan.FromDays(1), default);
        cluster.Kill(1);
        Assert.True(await cluster.Starter.StepAsync(default));
        Assert.False(cluster.Peer.State.Find(Cid(1101))!.IsAllocatedTo(Id(1)));
        Assert.Equal(1, cluster.CountPins(4));
    }

    [Fact]
    public async Task Pins_without_any_copy_do_not_hold_up_the_repair_of_one_that_has_a_copy_left()
    {
        await using var cluster = new MoveFixture(Automatic with { ConcurrentMoves = 1 }, 1, 2, 3, 4);
        await cluster.PinAsync([1, 3], count: 1100);
        await cluster.PinAsync([1, 2]);
        cluster.Set(3, CopyState.Waiting);
        cluster.Set(4, CopyState.Waiting);
        cluster.Kill(1);
        Assert.True(await cluster.Starter.StepAsync(default));
        Assert.False(cluster.Peer.State.Find(Cid(1101))!.IsAllocatedTo(Id(1)));
    }

    [Fact]
    public async Task With_repinning_disabled_only_the_command_repairs_and_only_once()
    {
        await using var cluster = new MoveFixture(Manual, 1, 2, 3, 4);
        await cluster.PinAsync([1, 2]);
        cluster.Kill(1);
        await cluster.RunAsync();
        var plan = await cluster.Survey.SurveyRepairAsync(default);
        Assert.Equal((1, 100 << 20, 0), (plan.Queued, plan.Bytes, cluster.Writes));

        cluster.Pass(MoveStarter.StartDelay);
        await cluster.Commands.StartAsync(ClusterJobType.Repair, default, default);
        await cluster.RunAsync();
        Assert.True((await cluster.Survey.SurveyRepairAsync(default)).Settled);
        cluster.Kill(2);
        await cluster.RunAsync();
        Assert.Equal("2 3", cluster.GetHolders());
    }

    [Fact]
    public async Task A_peer_in_maintenance_is_replaced_only_at_expiry_or_with_another_holder()
    {
        await using var cluster = new MoveFixture(Automatic, 0, 1, 2, 3, 4);
        await cluster.PinAsync([1, 2]);
        await cluster.PinAsync([1, 2, 3]);
        await cluster.Commands.StartMaintenanceAsync(Id(1), TimeSpan.FromHours(3), default);
        await Assert.ThrowsAsync<ClusterException>(() => cluster.Commands.StartMaintenanceAsync(Id(2), TimeSpan.FromHours(1), default));
        Assert.DoesNotContain(Id(1), cluster.Peer.Planner.PlanPin(Request(9, Factors(1, 5))).Allocations!);
        cluster.Kill(1);
        await cluster.RunAsync();
        Assert.Equal(0, cluster.Writes);

        cluster.Kill(3);
        await cluster.RunAsync();
        Assert.Equal(("1 2", "0 2 4"), (cluster.GetHolders(1), cluster.GetHolders(2)));
        cluster.Pass(TimeSpan.FromHours(1));
        await cluster.RunAsync();
        Assert.Equal("0 2", cluster.GetHolders());
    }

    [Fact]
    public async Task A_peer_of_higher_rank_coordinates_until_it_is_gone()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2, 3, 4);
        await cluster.PinAsync([1, 2]);
        cluster.Peer.Copies.Ranks[Id(4)] = 4;
        cluster.Kill(1);
        await cluster.RunAsync();
        Assert.Equal(0, cluster.Writes);
        cluster.Kill(4);
        await cluster.RunAsync();
        Assert.Equal("2 3", cluster.GetHolders());
    }
}
