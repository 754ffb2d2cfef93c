using Cluster.Consensus.Allocation;
using Cluster.Consensus.Figures;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using static Cluster.Consensus.Tests.TestPeer;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Allocation;

/// <summary>Peer 1 has the most room, and its IPFS daemon collects garbage.</summary>
public sealed class CollectingPeerTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    public CollectingPeerTests()
    {
        _peer.HaveFreeSpace(1, 2, 3);
        Ping(1, """{"ipfs_id":"ipfs1","ipfs_collecting":true}""");
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Theory]
    [InlineData(1, 1, new[] { 2 })]
    [InlineData(2, 2, new[] { 2, 3 })]
    [InlineData(2, 3, new[] { 2, 3, 1 })]
    [InlineData(3, 3, new[] { 2, 3, 1 })]
    public async Task A_collecting_peer_is_the_last_choice(int minimum, int maximum, int[] expected) =>
        Assert.Equal(expected.Select(Id), (await _peer.PinAsync(Request(1, Factors(minimum, maximum)))).Allocations!);

    [Fact]
    public async Task A_collecting_peer_gets_a_pin_that_names_it() =>
        Assert.Equal([Id(1)], (await _peer.PinAsync(Request(1, Factors(1, 1) with { UserAllocations = [Id(1)] }))).Allocations!);

    [Theory]
    [InlineData("west", "west", new[] { 1, 2 })]
    [InlineData("west", "east", new[] { 2, 3 })]
    [InlineData("east", "east", new[] { 2, 3 })]
    public void A_collection_costs_a_pin_no_region(string second, string third, int[] expected)
    {
        var metrics = ((string[])["east", second, third]).SelectMany((region, index) => new[]
        {
            CreateMetric(index + 1, "tag:region", region) with { Partitionable = true },
            CreateMetric(index + 1, "freespace", "") with { Weight = 1000 - (300 * index) },
        });
        var request = new AllocationRequest(new(2, 2)) { IsCollecting = static peer => peer == Id(1) };
        var now = GoTime.Now(_peer.Clock);

        var holders = Allocator.Allocate(request, PeerMetrics.Create(metrics, ["tag:region", "freespace"], now), new(1));

        Assert.Equal(expected.Select(Id).Order(), holders.Order());
    }

    [Theory]
    [InlineData("""{"ipfs_id":"ipfs2"}""", true)]
    [InlineData("""{"ipfs_id":"ipfs2","ipfs_full":true}""", false)]
    [InlineData("""{"ipfs_id":"ipfs2","ipfs_down":true}""", false)]
    [InlineData("""{"ipfs_id":"ipfs2","ipfs_collecting":true}""", false)]
    public async Task Only_a_trusted_peer_that_can_store_stands_in_for_a_collecting_one(string ping, bool isReady)
    {
        await using var peer = new TestPeer(wrap: static inner => new FakePeersetConsensus(inner, Self));
        peer.Metrics.Update([CreateMetric(2, "ping", ping)], []);
        Assert.False(peer.Membership.IsReady(Id(2)));

        ((FakePeersetConsensus)peer.Consensus).Trusted.Add(Id(2));
        Assert.Equal(isReady, peer.Membership.IsReady(Id(2)));
    }

    [Theory]
    [InlineData(null, 9_999, null)]
    [InlineData(null, 3_723_000, "The last garbage collection of one took 1h2m3s.")]
    [InlineData(0, 0, "one has been collecting garbage for 0s, and takes no content meanwhile.")]
    [InlineData(90, 2_000, "one has been collecting garbage for 1m30s, and takes no content meanwhile. Its last collection took 2s.")]
    public void Health_names_a_running_collection_and_a_long_last_one(int? running, ulong lastMs, string? expected)
    {
        var collections = new V1.IpfsCollections { LastLengthMs = lastMs };
        if (running is { } seconds)
            collections.RunningSeconds = (ulong)seconds;
        var counts = new V1.TrackerCounts { Queue = new() { IpfsCollections = collections } };
        var figures = new V1.PeerFigures { Peer = new() { Name = "one" }, Counts = counts };

        Assert.Equal(expected, CollectionNotes.Find([figures, new()]).SingleOrDefault());
    }

    private static Metric CreateMetric(int peer, string name, string value) =>
        new() { Name = name, Peer = Id(peer), Value = value, Valid = true, Expire = long.MaxValue };

    private void Ping(int peer, string value) => _peer.Metrics.Update([CreateMetric(peer, "ping", value)], []);
}
