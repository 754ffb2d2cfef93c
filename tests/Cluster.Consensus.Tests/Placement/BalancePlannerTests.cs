using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Placement;
using Cluster.Model;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>The peers 1 and 2 are in one region, and the peers 3 and 4 in another. Each has room for 100 pins of one byte.</summary>
public sealed class BalancePlannerTests
{
    private static readonly PlacementView View = new(PeerMetrics.Create(
        Enumerable.Range(1, 4).SelectMany(CreateMetrics), ["tag:group", "freespace"], GoTime.FromUnix(1)));

    [Fact]
    public void A_pin_in_one_region_gets_a_holder_in_the_other()
    {
        Assert.Equal([Id(2), Id(4)], CreatePlanner(30, 20, 20, 10).PlanRegions(Count(1, 2), View)!.Write.Result.GetStayingPeers());
        Assert.Null(CreatePlanner(30, 20, 20, 10).PlanRegions(Count(1, 3), View));
    }

    [Fact]
    public void A_move_to_an_empty_peer_never_lowers_the_number_of_regions()
    {
        Assert.Null(CreatePlanner(60, 30, 30, 0).PlanShares(Count(1, 3), View));
        Assert.Equal([Id(2), Id(4)], CreatePlanner(60, 30, 30, 0).PlanShares(Count(1, 2), View)!.Write.Result.GetStayingPeers());
    }

    [Fact]
    public void No_move_leaves_a_pin_on_older_peers_alone()
    {
        var move = CreatePlanner(30, 20, 20, 10).PlanRegions(Count(1, 2), View with { OlderPeers = [Id(2), Id(4)] });
        Assert.Equal([Id(2), Id(3)], move!.Write.Result.GetStayingPeers());
    }

    [Fact]
    public void A_pin_on_one_machine_gets_a_second_and_no_move_takes_that_away()
    {
        // The peers 1 and 3 share a machine, and so do 2 and 4.
        var view = new PlacementView(PeerMetrics.Create(
            Enumerable.Range(1, 4).SelectMany(CreateMetrics),
            ["tag:group", "freespace"],
            GoTime.FromUnix(1),
            getMachine: static peer => peer == Id(1) || peer == Id(3) ? "odd" : "even"));
        Assert.Equal([Id(3), Id(2)], CreatePlanner(30, 20, 20, 10).PlanRegions(Count(1, 3), view)!.Write.Result.GetStayingPeers());
        Assert.Null(CreatePlanner(0, 60, 30, 30).PlanShares(Count(2, 3), view));
    }

    [Fact]
    public void Equal_peers_end_with_shares_within_the_tolerance()
    {
        var planner = CreatePlanner(60, 0, 60, 0);
        var moves = Enumerable.Range(0, 60).Select(_ => planner.PlanShares(Count(1, 3), View)).OfType<Move>().ToList();
        Assert.True(planner.IsBalanced);
        Assert.All(moves, move => Assert.Equal(2, View.Metrics.CountRegions(move.Write.Result.GetStayingPeers())));
    }

    private static BalancePlanner CreatePlanner(params int[] used) =>
        new([.. used.Select((bytes, index) => new PeerUsage(Id(index + 1), 100, bytes, 100 - bytes))], meanSize: 1);

    private static PinCensus Count(params int[] holders) => new(
        Request(1, Factors(2, 2)) with { Allocations = [.. holders.Select(Id)] },
        default,
        [.. holders.Select(peer => new PeerCopy(Id(peer), CopyState.Good))]);

    private static Metric[] CreateMetrics(int peer)
    {
        var metric = new Metric { Peer = Id(peer), Valid = true, Expire = long.MaxValue };
        return
        [
            metric with { Name = "tag:group", Value = peer <= 2 ? "east" : "west", Partitionable = true },
            metric with { Name = "freespace", Value = "100", Weight = 100 },
        ];
    }
}
