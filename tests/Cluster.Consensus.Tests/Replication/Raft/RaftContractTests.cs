using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Tests.RaftReplication;

public sealed class RaftContractTests : ConsensusContractTests
{
    private RaftTestCluster _cluster = null!;

    [Fact]
    public async Task A_peer_that_could_not_read_the_log_is_not_added()
    {
        var leader = (await StartAsync(Later))[0];
        var old = await _cluster.StartOtherAsync(static options => options with { Joins = true, Kinds = Earlier });
        var error = await Assert.ThrowsAsync<ClusterException>(() => leader.AddPeerAsync(old.Id, Timeout));
        Assert.StartsWith($"{old.Id} is not known to understand operation Review", error.Message);
        Assert.False(leader.IsMember(old.Id));
    }

    [Fact]
    public async Task Claims_can_be_used_beside_a_member_that_was_not_seen_since_the_start()
    {
        _cluster = await RaftTestCluster.StartAsync(3, static options => options with { WaitForLeader = TimeSpan.FromMinutes(2) });
        await StopAsync(2);
        await _cluster.RestartAsync(_cluster[0], static options => options);
        Assert.True(await _cluster[0].Consensus.SupportsAsync(StateOperationKind.Strengthen, Timeout));
    }

    public override async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override async Task<IConsensus[]> StartAsync(params OperationKinds[] versions)
    {
        var started = 0;
        _cluster = await RaftTestCluster.StartAsync(versions.Length, options => options with
        {
            Kinds = versions[started++ % versions.Length],
            WaitForLeader = TimeSpan.FromMinutes(2),
        });
        await Task.WhenAll(_cluster.Select(peer => peer.Consensus.ReadyAsync(Timeout)));
        return [.. _cluster.Select(static peer => peer.Consensus)];
    }

    protected override async Task<IConsensus> RestartAsync(int peer, OperationKinds version)
    {
        await _cluster.RestartAsync(_cluster[peer], options => options with { Kinds = version });
        await _cluster[peer].Consensus.ReadyAsync(Timeout);
        return _cluster[peer].Consensus;
    }

    protected override Task StopAsync(int peer) => _cluster[peer].StopAsync();

    protected override PeerId GetId(int peer) => _cluster[peer].Id;
}
