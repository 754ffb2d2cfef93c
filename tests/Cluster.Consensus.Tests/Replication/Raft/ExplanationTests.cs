using Cluster.Consensus.RaftReplication;
using Cluster.Pinset.RaftStore;
using Libp2p;

namespace Cluster.Consensus.Tests.RaftReplication;

/// <summary>What a user is told when peers form no cluster.</summary>
[Trait("Category", "Slow")]
public sealed class ExplanationTests
{
    private const string NotRaft = "does not run in Raft mode. Peers in Raft mode, peers in CRDT mode and Raft peers of v1.1.6 cannot be in one cluster";

    [Fact]
    public async Task A_restarted_survivor_says_what_each_member_answered_and_catches_up_later()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3);
        await cluster[0].PinAsync(0);
        await cluster.HavePinsAsync(1);
        await cluster[0].StopAsync();
        await cluster[1].PinAsync(1);
        await Task.WhenAll(cluster.Select(static peer => peer.StopAsync()));
        await cluster.RestartAsync(cluster[0], Impatient);
        var caughtUp = cluster[0].Consensus.CaughtUpAsync(CancellationToken.None);
        var warning = await cluster[0].StartsWithoutLeaderAsync();
        Assert.Contains("no leader among 3 members. Asked:", warning, StringComparison.Ordinal);
        Assert.Contains($"{cluster[1].Id}: cannot be reached", warning, StringComparison.Ordinal);
        Assert.Contains($"{cluster[2].Id}: cannot be reached", warning, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ClusterException>(() => cluster[0].UnpinAsync(0).AsTask());
        Assert.False(caughtUp.IsCompleted);

        await cluster.StartAsync(cluster[1]);
        await caughtUp.WaitAsync(TimeSpan.FromMinutes(2));
        Assert.True(cluster[0].Has(0) && cluster[0].Has(1));
    }

    [Fact]
    public async Task A_peer_that_is_no_member_is_told_who_the_members_are()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1);
        await cluster[0].PinAsync(0);
        var other = await cluster.StartOtherAsync(options => Impatient(options) with { InitPeerset = [cluster[0].Id] });
        var error = await Assert.ThrowsAsync<ClusterException>(() => other.Consensus.ReadyAsync(CancellationToken.None));
        Assert.Contains($"{cluster[0].Id}: does not have this peer among its members: {cluster[0].Id}", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_peer_removed_while_it_was_down_says_so_without_waiting_for_a_leader(bool hasItsRemoval)
    {
        await using var cluster = await RaftTestCluster.StartAsync(3);
        await cluster[0].PinAsync(0);
        await cluster[2].StopAsync();
        await cluster[0].Consensus.RemovePeerAsync(cluster[2].Id, CancellationToken.None);

        // The leader's last request can still bring a removed peer the new list of members.
        if (hasItsRemoval)
        {
            await cluster[0].Consensus.SynchronizeAsync(CancellationToken.None);
            File.Copy(cluster[0].Data.Members, cluster[2].Data.Members, overwrite: true);
        }

        await cluster.RestartAsync(cluster[2], static options => options with { WaitForLeader = TimeSpan.FromDays(1) });
        var error = await Assert.ThrowsAsync<ClusterException>(() => cluster[2].Consensus.ReadyAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(2)));
        Assert.True(cluster[2].Consensus.IsRemoved);
        Assert.Contains($"{cluster[0].Id}: does not have this peer among its members", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_peer_that_waits_to_be_added_is_told_that_a_leader_is_missing()
    {
        await using var cluster = await RaftTestCluster.StartAsync(2);
        await cluster[0].PinAsync(0);
        await cluster[1].StopAsync();
        await cluster.RestartAsync(cluster[0], static options => options);
        var waiting = await cluster.StartOtherAsync(static options => Impatient(options) with { Joins = true });
        await waiting.Host.DialAsync(cluster[0].Host.ListenAddresses[0].WithPeer(cluster[0].Id));
        var error = await Assert.ThrowsAsync<ClusterException>(() => waiting.Consensus.ReadyAsync(CancellationToken.None));
        Assert.Contains($"{cluster[0].Id}: does not have this peer among its members and knows no leader either: ", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_peer_is_removed_only_if_most_others_go_on_without_it()
    {
        var (self, leader, other) = (TestPeer.Id(1), TestPeer.Id(2), TestPeer.Id(3));
        PeerId[] members = [self, leader, other];
        RaftPeerAnswer Has(PeerId peer, params PeerId[] view) => new(peer, new RaftPeerView(leader, view), string.Empty) { Applied = 9 };
        bool Removed(long applied, params RaftPeerAnswer[] answers) => RaftMembership.HaveRemoved(self, applied, members, answers);
        Assert.True(Removed(9, Has(leader, leader, other), Has(other, leader, other)));
        Assert.False(Removed(9, Has(leader, members), Has(other, leader, other)));
        Assert.False(Removed(9, new RaftPeerAnswer(leader, null, "does not answer"), Has(other, other)));
        Assert.False(Removed(10, Has(leader, leader, other), Has(other, leader, other)));
        Assert.False(Removed(9, Has(leader, leader, other), Has(other, leader, other) with { Applied = OfflineRaftState.FirstIndex + 9 }));
    }

    [Fact]
    public async Task A_member_that_starts_a_cluster_of_its_own_does_not_remove_the_others()
    {
        await using var cluster = await RaftTestCluster.StartAsync(2);
        for (var i = 0; i < 5; i++)
            await cluster[0].PinAsync(i);
        await cluster.HavePinsAsync(5);
        await cluster[1].StopAsync();
        cluster[1].Data.PutAside(1);
        cluster[1].Data.Create(1);
        await cluster.RestartAsync(cluster[1], static options => options with { InitPeerset = [] });
        await cluster[1].Consensus.ReadyAsync(CancellationToken.None);
        await cluster.RestartAsync(cluster[0], static options => options with { WaitForLeader = TimeSpan.FromMilliseconds(1) });

        var warning = await cluster[0].StartsWithoutLeaderAsync();
        Assert.False(cluster[0].Consensus.IsRemoved);
        Assert.Contains($"{cluster[1].Id}: does not have this peer among its members: {cluster[1].Id}", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_corrected_peerset_counts_as_long_as_there_was_no_leader()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1, static options => Impatient(options) with { InitPeerset = [.. options.InitPeerset, TestPeer.Id(1), TestPeer.Id(2)] });
        await Assert.ThrowsAsync<ClusterException>(() => cluster[0].Consensus.ReadyAsync(CancellationToken.None));
        await cluster.RestartAsync(cluster[0], static options => options with { WaitForLeader = TimeSpan.FromMinutes(1), InitPeerset = [] });
        await cluster[0].Consensus.ReadyAsync(CancellationToken.None);
        await cluster[0].PinAsync(0);

        await cluster.RestartAsync(cluster[0], static options => options with { InitPeerset = [TestPeer.Id(1), TestPeer.Id(2)] });
        await cluster[0].Consensus.ReadyAsync(CancellationToken.None);
        Assert.Equal([cluster[0].Id], await cluster[0].Consensus.PeersAsync(CancellationToken.None));
        Assert.True(cluster[0].Has(0));
    }

    [Fact]
    public async Task Peers_with_different_peersets_say_whom_the_other_one_has()
    {
        // Each has two members that do not exist, so that neither finds a majority.
        var other = 0;
        await using var cluster = await RaftTestCluster.StartAsync(
            2, options => Impatient(options) with { InitPeerset = [.. options.InitPeerset, TestPeer.Id(Interlocked.Increment(ref other)), TestPeer.Id(Interlocked.Increment(ref other))] });
        var error = await Assert.ThrowsAsync<ClusterException>(() => cluster[0].Consensus.ReadyAsync(CancellationToken.None));
        var members = (await cluster[1].Consensus.PeersAsync(CancellationToken.None)).ToArray();
        Assert.Equal(4, members.Length);
        Assert.Contains($"{cluster[1].Id}: has other members: {string.Join(", ", members)}", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_peer_that_waits_to_be_added_says_whom_it_found()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1);
        await using var stranger = await StartStrangerAsync("/other");
        var waiting = await cluster.StartOtherAsync(static options => Impatient(options) with { Joins = true });
        await waiting.Host.DialAsync(stranger.ListenAddresses[0].WithPeer(stranger.Id));
        var error = await Assert.ThrowsAsync<ClusterException>(() => waiting.Consensus.ReadyAsync(CancellationToken.None));
        Assert.Contains("no cluster has added this peer. Asked:", error.Message, StringComparison.Ordinal);
        Assert.Contains($"{stranger.Id}: {NotRaft}", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/other", NotRaft)]
    [InlineData("/raft/1.0.0/rpc", "runs the Raft of IPFS Cluster v1.1.6. Peers in Raft mode")]
    public async Task A_peer_of_another_kind_is_not_added(string protocol, string reason)
    {
        await using var cluster = await RaftTestCluster.StartAsync(1);
        await cluster[0].PinAsync(0);
        await using var stranger = await StartStrangerAsync(protocol);
        cluster[0].Host.Peerstore.AddAddress(stranger.ListenAddresses[0].WithPeer(stranger.Id), AddressTtl.Permanent);
        var error = await Assert.ThrowsAsync<ClusterException>(() => cluster[0].Consensus.AddPeerAsync(stranger.Id, CancellationToken.None));
        Assert.StartsWith($"{stranger.Id} {reason}", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_peer_of_another_cluster_is_not_added()
    {
        await using var cluster = await RaftTestCluster.StartAsync(1);
        await cluster[0].PinAsync(0);
        var other = await cluster.StartOtherAsync(static options => options);
        await other.PinAsync(1);
        var error = await Assert.ThrowsAsync<ClusterException>(() => cluster[0].Consensus.AddPeerAsync(other.Id, CancellationToken.None));
        Assert.StartsWith($"{other.Id} is in another cluster. Start it with '--bootstrap'", error.Message, StringComparison.Ordinal);
    }

    private static RaftOptions Impatient(RaftOptions options) => options with { WaitForLeader = TimeSpan.FromMilliseconds(1) };

    private static async Task<Libp2pHost> StartStrangerAsync(string protocol)
    {
        var host = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519(), Listen = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")] });
        host.Handle(protocol, static (_, _) => Task.CompletedTask);
        await host.StartAsync();
        return host;
    }
}
