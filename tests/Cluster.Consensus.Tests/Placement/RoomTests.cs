using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Placement.MoveFixture;
using static Cluster.Consensus.Tests.TestPeer;
using MoveObstacle = Cluster.Contracts.Api.V1.MoveObstacle;

namespace Cluster.Consensus.Tests.Placement;

public sealed class RoomTests
{
    private const long Size = 72_000_000;

    [Fact]
    public async Task A_repair_sends_nothing_to_a_peer_with_too_little_room_and_says_so()
    {
        await using var cluster = await LoseHolderAsync(pins: 1, 1, 2, 3);
        cluster.ReportRoom(3, 69_000_000);
        await cluster.RunAsync();
        Assert.Equal("1 2", cluster.GetHolders());
        var report = await cluster.Survey.SurveyRepairAsync(default);
        Assert.Equal((0, MoveObstacle.NoRoom), (report.Queued, Assert.Single(report.Pins).ObstacleType));

        cluster.Pass(TimeSpan.FromMinutes(5));
        await cluster.RunAsync();
        Assert.Equal("2 3", cluster.GetHolders());
    }

    [Fact]
    public async Task A_repair_chooses_the_peer_on_which_the_pin_fits()
    {
        await using var cluster = await LoseHolderAsync(pins: 1, 1, 2, 3, 4);
        cluster.ReportRoom(3, Size - 1);
        cluster.ReportRoom(4, Size);
        await cluster.RunAsync();
        Assert.Equal("2 4", cluster.GetHolders());
    }

    [Theory]
    [InlineData(1000, "2 3")]
    [InlineData(1L << 30, "2 4")]
    public async Task A_peer_that_can_collect_garbage_is_asked_to_make_room_only_if_no_other_has_any(long otherRoom, string expected)
    {
        await using var cluster = new MoveFixture(Automatic with { GcInterval = TimeSpan.FromHours(1) }, 1, 2, 3, 4);
        await cluster.PinAsync([1, 2]);
        cluster.Kill(1);
        cluster.ReportRoom(3, 69_000_000);
        cluster.ReportRoom(4, otherRoom);
        await cluster.RunAsync();
        Assert.Equal(expected, cluster.GetHolders());
    }

    [Fact]
    public async Task Moves_that_fit_one_by_one_do_not_overfill_a_peer_together()
    {
        await using var cluster = await LoseHolderAsync(pins: 3, 1, 2, 3);
        cluster.ReportRoom(3, (2 * Size) + 1);
        await cluster.RunAsync();
        Assert.Equal(2, cluster.CountPins(3));

        cluster.ReportRoom(3, 1);
        await cluster.RunAsync();
        Assert.Equal((2, 1), (cluster.CountPins(3), (await cluster.Survey.SurveyRepairAsync(default)).Blocked));
    }

    [Fact]
    public async Task A_peer_that_holds_another_version_needs_no_room_for_the_whole_pin()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2, 3);
        var version = Request(1, Factors(2, 2) with { Name = "photos" });
        await cluster.Peer.ForceAsync(
            version with { Allocations = [Id(1), Id(2)] }, version with { Cid = Cid(2), Allocations = [Id(2), Id(3)] });
        cluster.Kill(1);
        cluster.ReportRoom(3, 1000);
        await cluster.RunAsync();
        Assert.Equal("2 3", cluster.GetHolders());
    }

    [Fact]
    public async Task A_drain_whose_pins_fit_nowhere_ends_blocked_however_many_they_are()
    {
        await using var cluster = new MoveFixture(Manual, 1, 2);
        await cluster.PinAsync([1], count: 600);
        cluster.ReportRoom(2, 1000);
        await cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);
        await cluster.RunAsync();
        var report = await cluster.Survey.SurveyDrainAsync(Id(1), default);
        Assert.Equal((true, 600, 600, 0), (report.Settled, report.Blocked, report.BlockedLastCopies, cluster.CountPins(2)));
        Assert.All(report.Pins, static pin => Assert.Equal(MoveObstacle.NoRoom, pin.ObstacleType));
    }

    [Theory]
    [InlineData(CopyState.Failed, MoveObstacle.HolderFaulty)]
    [InlineData(CopyState.Absent, MoveObstacle.HolderAway)]
    public async Task A_pin_on_all_peers_that_lacks_a_copy_blocks_a_repair(CopyState state, MoveObstacle expected)
    {
        await using var cluster = new MoveFixture(Manual, 1, 2);
        await cluster.Peer.ForceAsync(Request(1, Factors(-1, -1)) with { Allocations = [] });
        cluster.Set(2, state);
        var blocked = Assert.Single((await cluster.Survey.SurveyRepairAsync(default)).Pins);
        Assert.Equal((expected, Id(2)), (blocked.ObstacleType, Libp2p.PeerId.FromBytes(blocked.ObstaclePeer.Span)));
    }

    /// <summary>Returns a cluster with pins on the peers 1 and 2, of which 1 has died.</summary>
    private static async Task<MoveFixture> LoseHolderAsync(int pins, params int[] up)
    {
        var cluster = new MoveFixture(Automatic, up);
        cluster.Peer.Copies.Size = Size;
        await cluster.PinAsync([1, 2], pins);
        cluster.Kill(1);
        return cluster;
    }
}
