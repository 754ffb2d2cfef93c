using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Contracts;
using Cluster.Model;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>The peers 0 to 2 are trusted, and 3 is a follower.</summary>
public sealed class SecondCopyPlannerTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new(wrap: static inner => new FakePeersetConsensus(inner, Self));

    private FakePeersetConsensus Peerset => (FakePeersetConsensus)_peer.Consensus;

    public ValueTask InitializeAsync()
    {
        Peerset.Trusted.UnionWith([Id(1), Id(2)]);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Theory]
    [InlineData(-1, -1, false, true)]
    [InlineData(1, 3, true, true)]
    [InlineData(1, 3, false, false)]
    [InlineData(1, 1, true, false)]
    [InlineData(2, 3, true, false)]
    public async Task Only_the_factor_for_all_peers_and_a_range_of_a_user_promise_more_than_their_minimum(
        int minimum, int maximum, bool isOfUser, bool isPromised) =>
        Assert.Equal(isPromised, await PlanAsync(new(minimum, maximum), isOfUser, 0, 1) is not null);

    [Fact]
    public async Task Followers_and_peers_that_share_an_IPFS_daemon_are_no_candidates()
    {
        _peer.Metrics.Reset(Enumerable.Range(0, 4).Select(number => new Metric
        {
            Name = "ping",
            Peer = Id(number),
            Value = $$"""{"ipfs_id":"ipfs{{(number == 1 ? 0 : number)}}"}""",
            Valid = true,
            Expire = long.MaxValue,
        }));

        Assert.Equal([Self, Id(2)], await PlanAsync(ReplicationFactors.AllPeers, isOfUser: false, 3, 2, 1, 0));
    }

    [Fact]
    public async Task A_single_peer_promises_nothing_but_one_whose_partner_has_died_does()
    {
        Peerset.Members.Add(Id(3));
        Assert.Null(await PlanAsync(ReplicationFactors.AllPeers, isOfUser: false, 0, 3));
        Peerset.Members.Add(Id(1));
        await _peer.Get<KnownMembers>().GetQuorumAsync(default);
        Peerset.Members.Remove(Id(1));

        Assert.Equal([Self], await PlanAsync(ReplicationFactors.AllPeers, isOfUser: false, 0, 3));
    }

    private async Task<List<Libp2p.PeerId>?> PlanAsync(ReplicationFactors factors, bool isOfUser, params int[] destinations) =>
        (await _peer.Get<SecondCopyPlanner>().PlanAsync(factors, isOfUser, destinations.Select(Id), default))
            ?.Candidates.Select(IdentifierMapper.ToPeerId).ToList();
}
