using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Replication;

public sealed class KnownMembersTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new(wrap: static inner => new FakePeersetConsensus(inner, Self));
    private KnownMembers _known;

    public KnownMembersTests()
    {
        Peerset.Trusted.UnionWith(Enumerable.Range(1, 4).Select(Id));
        _known = new KnownMembers(_peer.Consensus, _peer.Clock);
    }

    private FakePeersetConsensus Peerset => (FakePeersetConsensus)_peer.Consensus;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task A_peer_that_is_cut_off_has_no_majority_also_after_a_restart_and_a_year()
    {
        Assert.True(await HasMajorityAsync(1, 2));
        Assert.False(await HasMajorityAsync());
        _known = new KnownMembers(_peer.Consensus, _peer.Clock);
        Assert.False(await HasMajorityAsync());
        _peer.Clock.Advance(TimeSpan.FromDays(365));
        Assert.False(await HasMajorityAsync());
        Assert.False(await HasMajorityAsync());
        Assert.True(await HasMajorityAsync(2));
    }

    [Fact]
    public async Task Half_of_the_members_is_no_majority_and_untrusted_peers_have_no_vote()
    {
        await HasMajorityAsync(1, 2, 3);
        Assert.False(await HasMajorityAsync(1, 7, 8, 9));
    }

    [Fact]
    public async Task An_allocated_peer_is_known_without_ever_being_seen()
    {
        await _peer.ForceAsync(Request(1, Factors(1, 1)) with { Allocations = [Id(1)] });
        Assert.False(await HasMajorityAsync());
    }

    [Fact]
    public async Task A_majority_forgets_peers_that_stay_silent()
    {
        await HasMajorityAsync(1, 2, 3, 4);
        await HasMajorityAsync(1, 2);
        _peer.Clock.Advance(KnownMembers.SilenceTtl);
        await HasMajorityAsync(1, 2);
        _known = new KnownMembers(_peer.Consensus, _peer.Clock);
        Assert.True(await HasMajorityAsync(1));
    }

    [Fact]
    public async Task A_silent_peer_is_forgotten_when_an_operator_drains_it()
    {
        await HasMajorityAsync(1);
        await _peer.ForceAsync(new ClusterJob(ClusterJobType.Drain, Id(1)).ToPin());
        Assert.True(await HasMajorityAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_peer_whose_drain_is_cancelled_is_remembered_again_only_if_it_stays(bool stays)
    {
        await HasMajorityAsync(1);
        var drain = new ClusterJob(ClusterJobType.Drain, Id(1)).ToPin();
        await _peer.ForceAsync(drain);
        await _peer.Consensus.CommitAsync([StateOperation.Remove(drain.Cid)], default);
        await HasMajorityAsync(1);
        _peer.Clock.Advance(TimeSpan.FromMinutes(1));
        for (var step = 0; stays && step < 2; step++)
            await HasMajorityAsync(1);
        Assert.Equal(!stays, await HasMajorityAsync());
    }

    private async Task<bool> HasMajorityAsync(params int[] others)
    {
        Peerset.Members.Clear();
        Peerset.Members.UnionWith(others.Select(Id).Append(Self));
        return (await _known.GetQuorumAsync(default)).IsReachedBy(Peerset.Members);
    }
}
