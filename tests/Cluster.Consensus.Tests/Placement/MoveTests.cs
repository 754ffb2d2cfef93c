using Cluster.Consensus.Placement;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Placement.MoveFixture;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Placement;

public sealed class MoveTests
{
    [Theory]
    [InlineData(100 << 20, 4)]
    [InlineData(1000, 128)]
    public async Task A_drain_fills_the_slots_and_does_not_wait_for_confirmations(int size, int fetching)
    {
        await using var cluster = new MoveFixture(Manual, 1, 2);
        await cluster.PinAsync([1], count: 150);
        (cluster.Peer.Copies.Size, cluster.Peer.Copies.Confirms) = ((ulong)size, false);
        cluster.Set(2, CopyState.Waiting);
        await cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);
        await cluster.RunAsync();
        var report = await cluster.Survey.SurveyDrainAsync(Id(1), default);
        Assert.Equal((150 - fetching, fetching, 150L * size), (report.Queued, report.Fetching, report.Bytes));
        Assert.Equal(150, cluster.Starter.GetPending(MoveReason.Drain));
        Assert.Equal(fetching > 4, cluster.Starter.HasReserve);
        cluster.Peer.Copies.Fetched = 300;
        Assert.Equal(report.Bytes - (300 * fetching), (await cluster.Survey.SurveyDrainAsync(Id(1), default)).Bytes);

        cluster.Set(2, CopyState.Good);
        await cluster.RunAsync();
        Assert.Equal((150, 150), (cluster.CountPins(1), cluster.CountPins(2)));
    }

    [Fact]
    public async Task A_drain_waits_for_the_uploads_that_are_open_on_its_peer()
    {
        await using var cluster = new MoveFixture(Manual, 1, 2);
        await cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);

        // An upload may end during the census, or be known only after it.
        foreach (var (before, after) in new[] { (true, false), (false, true), (false, false) })
        {
            cluster.Peer.Copies.OpenUploads = new([before, after]);
            Assert.Equal(!before && !after, (await cluster.Survey.SurveyDrainAsync(Id(1), default)).Settled);
        }
    }

    [Fact]
    public async Task A_transfer_without_progress_is_checked_less_and_less_often_and_its_end_ends_that()
    {
        await using var cluster = new MoveFixture(Manual, 1, 2);
        using var worker = new MoveStartWorker(cluster.Peer.Consensus, cluster.Starter);
        await cluster.PinAsync([1]);
        cluster.Set(2, CopyState.Waiting);
        await cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);
        var pauses = new List<double>();
        while (pauses.Count < 20)
            pauses.Add((await worker.StepAsync(default)).Latest.TotalMilliseconds);
        Assert.Equal([20, 40, 80, 160, 200, 230], pauses.Take(6).Select(pause => Math.Round(pause)));
        Assert.Equal(1000, pauses[^1]);

        cluster.Set(2, CopyState.Good);
        Assert.Equal(20, (await worker.StepAsync(default)).Latest.TotalMilliseconds);
    }

    [Theory]
    [InlineData(CopyState.Absent, 10, 1)]
    [InlineData(CopyState.Unknown, 600, 0)]
    public async Task A_repair_waits_a_while_for_the_report_of_a_lagging_holder(CopyState later, int seconds, int moved)
    {
        await using var cluster = new MoveFixture(Manual, 1, 2, 3);
        await cluster.PinAsync([1, 2]);
        cluster.Set(1, CopyState.Unknown);
        await cluster.Commands.StartAsync(ClusterJobType.Repair, default, default);
        await cluster.RunAsync();
        Assert.Single(cluster.Peer.State.Jobs.All);

        cluster.Set(1, later);
        cluster.Pass(TimeSpan.FromSeconds(seconds));
        await cluster.RunAsync();
        Assert.Equal(moved, cluster.CountPins(3));
        Assert.Empty(cluster.Peer.State.Jobs.All);
    }

    [Fact]
    public async Task A_repair_names_the_maintenance_that_blocks_it()
    {
        await using var cluster = new MoveFixture(Manual, 1, 2, 3);
        await cluster.PinAsync([1, 2]);
        await cluster.Commands.StartMaintenanceAsync(Id(1), TimeSpan.FromHours(2), default);
        cluster.Kill(1);
        Assert.StartsWith($"{Id(1)} is in maintenance", Assert.Single((await cluster.Survey.SurveyRepairAsync(default)).Pins).Obstacle);
    }

    [Fact]
    public async Task A_holder_that_stays_has_to_confirm_but_only_after_the_receiver()
    {
        await using var cluster = new MoveFixture(Manual, 1, 2, 3);
        await cluster.PinAsync([1, 3]);
        cluster.Set(2, CopyState.Waiting);
        await cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);
        await cluster.RunAsync();
        Assert.Equal([Id(2)], cluster.Peer.Copies.Requested.Distinct());

        cluster.Set(2, CopyState.Good);
        cluster.Set(3, CopyState.Waiting);
        await cluster.RunAsync();
        Assert.Equal(1, cluster.CountPins(1));
        cluster.Set(3, CopyState.Good);
        await cluster.RunAsync();
        Assert.Equal(0, cluster.CountPins(1));
    }

    [Fact]
    public async Task A_drain_of_many_pages_goes_on_after_a_restart_with_two_writes_a_pin()
    {
        await using var cluster = new MoveFixture(Manual, 1, 2);
        await cluster.PinAsync([1], count: 1300);
        cluster.Peer.Copies.Size = 1000;
        await cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);
        Assert.True(await cluster.Starter.StepAsync(default));
        cluster.Restart();
        await cluster.RunAsync();
        Assert.Equal((0, 2600), (cluster.CountPins(1), cluster.Writes));
        Assert.True(await cluster.Survey.SurveyDrainAsync(Id(1), default) is { Ordered: true, Settled: true, Blocked: 0 });
    }

    [Fact]
    public async Task A_cancelled_drain_completes_only_the_moves_that_have_started()
    {
        await using var cluster = new MoveFixture(Manual, 1, 2);
        await cluster.PinAsync([1], count: 10);
        await cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);
        await cluster.Starter.StepAsync(default);
        await cluster.Commands.CancelAsync(ClusterJobType.Drain, Id(1), default);
        await cluster.RunAsync();
        Assert.Equal((6, 4), (cluster.CountPins(1), cluster.CountPins(2)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rebalance_gives_a_new_peer_its_share_and_ends(bool isAutomatic)
    {
        await using var cluster = new MoveFixture(Manual with { AutoRebalance = isAutomatic }, 1, 2, 3);
        await cluster.PinAsync([1, 2], count: 30);
        var plan = await cluster.Survey.SurveyRebalanceAsync(default);
        Assert.Equal((18, 0), (plan.Queued, cluster.Writes));
        if (!isAutomatic)
            await cluster.Commands.StartAsync(ClusterJobType.Rebalance, default, default);
        for (var round = 0; round < 3; round++)
        {
            await cluster.RunAsync();
            cluster.Pass(TimeSpan.FromHours(2));
        }

        Assert.Equal((21, 21, 18, 36), (cluster.CountPins(1), cluster.CountPins(2), cluster.CountPins(3), cluster.Writes));
        Assert.Empty(cluster.Peer.State.Jobs.All);
    }

    [Fact]
    public async Task A_rebalance_waits_for_a_repair()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2, 3);
        await cluster.PinAsync([1, 2]);
        await cluster.PinAsync([2], count: 30);
        cluster.Set(3, CopyState.Waiting);
        cluster.Kill(1);
        await cluster.Commands.StartAsync(ClusterJobType.Rebalance, default, default);
        await cluster.RunAsync();
        Assert.Equal(1, cluster.CountPins(3));
        cluster.Set(3, CopyState.Good);
        await cluster.RunAsync();
        Assert.Equal(14, cluster.CountPins(3));
    }

    [Fact]
    public async Task A_moved_pin_keeps_its_former_holder_until_the_new_one_confirms()
    {
        await using var cluster = new MoveFixture(Manual, 0, 1, 2);
        await cluster.PinAsync([0, 1], minimum: 1);
        cluster.Set(2, CopyState.Waiting);
        await cluster.Commands.MoveAsync(Cid(1), [Id(1), Id(2)], default);
        await cluster.RunAsync();
        Assert.Equal("(0) 1 2", cluster.GetHolders());
        Assert.Contains(Id(2), cluster.Peer.Copies.Linked);
        cluster.Set(2, CopyState.Good);
        await cluster.RunAsync();
        Assert.Equal("1 2", cluster.GetHolders());
        Assert.True(cluster.Peer.State.Find(Cid(1))!.HasUserAllocations);
    }

    [Theory]
    [InlineData(2, new[] { 2, 3 }, "not part of the pinset")]
    [InlineData(1, new[] { 3, 3 }, "at least 2")]
    [InlineData(1, new[] { 1, 2, 3 }, "at most 2")]
    [InlineData(1, new[] { 1, 4 }, "takes no copies")]
    public async Task An_impossible_move_is_rejected(int pin, int[] peers, string reason)
    {
        await using var cluster = new MoveFixture(Manual, 1, 2, 3);
        await cluster.PinAsync([1, 2]);
        var error = await Assert.ThrowsAsync<ClusterException>(() => cluster.Commands.MoveAsync(Cid(pin), [.. peers.Select(Id)], default));
        Assert.Contains(reason, error.Message);
        Assert.Equal(0, cluster.Writes);
    }

    [Fact]
    public async Task Unknown_peers_are_not_drained_and_a_pin_cannot_overwrite_a_mark()
    {
        await using var cluster = new MoveFixture(Manual, 1);
        await Assert.ThrowsAsync<ClusterException>(() => cluster.Commands.StartAsync(ClusterJobType.Drain, Id(9), default));
        await Assert.ThrowsAsync<ClusterException>(() => cluster.Peer.PinAsync(new ClusterJob(ClusterJobType.Drain, Id(1)).ToPin()));
        Assert.True(cluster.Peer.State.IsEmpty);
    }
}
