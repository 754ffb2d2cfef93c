using Cluster.Consensus.Census;
using Cluster.Consensus.Placement;
using Cluster.Model;
using Libp2p;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Allocation;

/// <summary>Peers 1 and 2 hold a pin. Peer 1 no longer publishes its free space.</summary>
public sealed class FullHolderTests : IAsyncLifetime
{
    private const string Full = """{"ipfs_id":"ipfs1"}""";

    private readonly TestPeer _peer = new();

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(1, 2, 3, 4);
        await _peer.PinAsync(Request(1, Factors(2, 2)));
        _peer.Clock.Advance(TimeSpan.FromHours(2));
        _peer.HaveFreeSpace(2, 3, 4);
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(4)]
    public async Task A_full_holder_stays_when_the_CID_is_pinned_again(int factor)
    {
        Ping(Full);
        var pin = await _peer.PinAsync(Request(1, Factors(factor, factor)));
        Assert.Equal(Enumerable.Range(1, factor).Select(Id), pin.Allocations!);
    }

    [Fact]
    public async Task A_full_holder_stays_when_another_holder_fails()
    {
        Ping(Full);
        Assert.Equal([Id(1), Id(3)], await PlanWithoutAsync(2));
    }

    [Fact]
    public async Task A_full_holder_is_replaced_when_it_is_removed()
    {
        Ping(Full);
        Assert.Equal([Id(2), Id(3)], await PlanWithoutAsync(1));
    }

    [Fact]
    public async Task A_full_peer_gets_no_new_pin()
    {
        Ping(Full);
        Assert.Equal([Id(2), Id(3)], (await _peer.PinAsync(Request(2, Factors(2, 2) with { UserAllocations = [Id(1)] }))).Allocations!);
    }

    [Theory]
    [InlineData("""{"peer_name":"one","ipfs_id":"ipfs1","ipfs_full":true}""", " Peer \"one\" is full. Free space with")]
    [InlineData("""{"peer_name":"one","ipfs_id":"ipfs1"}""", "")]
    public async Task A_rejected_pin_names_the_peers_that_say_they_are_full(string ping, string addition)
    {
        Ping(ping);
        var error = await Assert.ThrowsAsync<ClusterException>(() => _peer.PinAsync(Request(2, Factors(4, 4))));
        Assert.Equal(addition, error.Message.Split("See logs for more info.")[1].Split(" \"ipfs-cluster-ctl")[0]);
    }

    [Theory]
    [InlineData("""{"ipfs_id":"ipfs1","ipfs_down":true}""")]
    [InlineData("""{"peer_name":"never had an IPFS daemon"}""")]
    [InlineData(null)]
    public async Task A_holder_is_replaced_when_it_or_its_IPFS_daemon_is_down(string? ping)
    {
        if (ping is not null)
            Ping(ping);
        Assert.Equal([Id(2), Id(3)], (await _peer.PinAsync(Request(1, Factors(2, 2)))).Allocations!);
    }

    private async Task<IReadOnlyList<PeerId>> PlanWithoutAsync(int number)
    {
        var trusting = _peer.Placement.CreateView() with { IsReliable = static _ => true };
        var view = trusting with { Repairs = true, IsRemoved = peer => peer == Id(number) };
        return ReplicaPlanner.Plan((await _peer.Copies.CountAsync([Cid(1)], default))[Cid(1)], view)!.Write.Allocations;
    }

    private void Ping(string value) =>
        _peer.Metrics.Update([new Metric { Name = "ping", Peer = Id(1), Value = value, Valid = true, Expire = long.MaxValue }], []);
}
