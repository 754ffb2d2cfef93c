using Cluster.Consensus.Allocation;
using Cluster.Consensus.Pinning;
using Cluster.Model;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Allocation;

public sealed class SpreadTests
{
    /// <summary>Peers 1 (full), 2 and 3 are in one region, peer 4 with little space is in another.</summary>
    private static readonly PeerMetrics Regions = PeerMetrics.Create(
        [Tag(1, "eu"), Tag(2, "eu"), Tag(3, "eu"), Tag(4, "us"), Free(2, 900), Free(3, 800), Free(4, 10)],
        ["tag:group", "freespace"],
        GoTime.FromUnix(1));

    [Fact]
    public void New_holders_come_from_other_regions_first_as_many_as_there_are()
    {
        Assert.Equal([Id(4)], Allocator.Choose(Cid(1), [Id(1)], 1, Regions));
        Assert.Equal([Id(4), Id(3)], Allocator.Choose(Cid(1), [Id(1), Id(9)], int.MaxValue, Regions, peer => peer != Id(2)));
        Assert.Equal(2, Regions.CountRegions([Id(1), Id(4), Id(9)]));
    }

    [Fact]
    public void Holders_are_kept_for_their_copy_and_then_for_their_region()
    {
        Assert.Equal([Id(1), Id(4)], Allocator.Keep([Id(1), Id(2), Id(4)], 2, Regions));
        Assert.Equal([Id(1), Id(2)], Allocator.Keep([Id(1), Id(2), Id(4)], 2, Regions, peer => peer != Id(4)));
    }

    [Theory]
    [InlineData("eu", 3)]
    [InlineData("us", 2)]
    public void A_second_copy_goes_to_another_machine_unless_that_costs_a_region(string regionOfSecond, int expected)
    {
        // Peers 1 and 2 share a machine, and have far more space than peer 3.
        var metrics = PeerMetrics.Create(
            [Tag(1, "eu"), Tag(2, regionOfSecond), Tag(3, "eu"), Free(1, 900), Free(2, 800), Free(3, 10)],
            ["tag:group", "freespace"],
            GoTime.FromUnix(1),
            getMachine: static peer => peer == Id(3) ? "small" : "large");

        Assert.Equal([Id(1), Id(expected)], Allocator.Allocate(new(new(2, 2)), metrics, new Random(1)));
        Assert.Equal([Id(expected)], Allocator.Choose(Cid(1), [Id(1)], 1, metrics));
        Assert.Equal([Id(1), Id(expected)], Allocator.Keep([Id(1), Id(2), Id(3)], 2, metrics));
        Assert.Equal(3, Allocator.Allocate(new(new(3, 3)), metrics, new Random(1)).Count);
    }

    [Fact]
    public void A_closed_peer_keeps_its_copy_and_gets_no_new_one()
    {
        var request = new AllocationRequest(new(2, 3)) { Current = [Id(2)], IsClosed = peer => peer != Id(3) };
        Assert.Equal([Id(2), Id(3)], Allocator.Allocate(request, Regions, new Random(1)));
    }

    [Theory]
    [InlineData(10, 0)]
    [InlineData(0, 10)]
    public async Task A_burst_fills_peers_evenly_before_their_metrics_change(long size, long meanSize)
    {
        await using var peer = new TestPeer();
        peer.Metrics.Reset([Free(1, 2000), Free(2, 1000)]);
        var allocator = new MetricAllocator(peer.Metrics, peer.Consensus, peer.Settings, peer.Clock, new Random(1), NullLogger.Instance);
        allocator.SetMeanSize(meanSize);
        var chosen = Enumerable.Range(0, 400).Select(i => allocator.Allocate(Request(i, Factors(1, 1)), null, [], size)[0]).ToArray();
        Assert.DoesNotContain(Id(2), chosen[..90]);
        Assert.InRange(chosen[..200].Count(each => each == Id(2)), 47, 53);
        Assert.InRange(chosen.Count(each => each == Id(2)), 147, 153);
    }

    [Fact]
    public void A_reservation_ends_as_the_content_arrives_or_time_passes()
    {
        var time = new FakeTimeProvider();
        var reservations = new SpaceReservations(time);
        Assert.Equal(1000, GetWeight(1000));
        reservations.Add(Id(1), 300);
        Assert.Equal(700, GetWeight(1000));
        Assert.Equal(700, GetWeight(900));
        time.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(800, GetWeight(900));
        Assert.Equal(500, GetWeight(500));

        long GetWeight(long reported) => reservations.Subtract([Free(1, reported)])[0].Weight;
    }

    private static Metric Free(int peer, long bytes) =>
        new() { Name = "freespace", Peer = Id(peer), Weight = bytes, Valid = true, Expire = long.MaxValue };

    private static Metric Tag(int peer, string region) => Free(peer, 0) with { Name = "tag:group", Value = region, Partitionable = true };
}
