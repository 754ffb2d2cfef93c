using Cluster.Consensus.RaftReplication;
using Cluster.Consensus.Replication;
using DotNext.Net.Cluster.Consensus.Raft;
using Libp2p.Simulation;

namespace Cluster.Consensus.Tests.RaftReplication;

/// <summary>Members behind a slow link, and behind one that has fallen silent. The Raft library runs only on the real clock.</summary>
public sealed class SlowLinkTests
{
    private readonly InMemoryNetwork _network = new(TimeProvider.System);

    [Fact]
    public async Task An_entry_that_takes_longer_than_all_timeouts_is_committed_without_an_election()
    {
        await using var cluster = await RaftTestCluster.StartAsync(
            2, static options => options with { NetworkTimeout = TimeSpan.FromSeconds(2) }, _network);
        await cluster[0].PinAsync(0);
        await cluster.HavePinsAsync(1);
        var (follower, term) = (cluster.Single(peer => peer != cluster.Leader), cluster.Leader.Consensus.Term);
        _network.Conditions = new() { BytesPerSecond = 250_000 };

        await follower.Consensus.CommitAsync([CreateLargePin(1)], CancellationToken.None);

        await cluster.HavePinsAsync(2);
        Assert.All(cluster, peer => Assert.Equal(term, peer.Consensus.Term));
    }

    [Fact]
    public async Task A_peer_joins_although_the_log_takes_longer_than_all_timeouts()
    {
        await using var cluster = await RaftTestCluster.StartAsync(
            1, static options => options with { NetworkTimeout = TimeSpan.FromSeconds(2) }, _network);
        await cluster[0].Consensus.CommitAsync([CreateLargePin(0)], CancellationToken.None);
        _network.Conditions = new() { BytesPerSecond = 250_000 };
        var joining = await cluster.StartJoiningAsync();

        await cluster[0].Consensus.AddPeerAsync(joining.Id, CancellationToken.None);

        await joining.Consensus.ReadyAsync(CancellationToken.None);
        Assert.True(joining.Has(0));
    }

    [Fact]
    public async Task An_election_does_not_wait_until_a_frozen_leader_counts_as_silent()
    {
        await using var cluster = await RaftTestCluster.StartAsync(3, network: _network);
        await cluster[0].PinAsync(0);
        await cluster.HavePinsAsync(1);
        var (frozen, other) = (cluster.Leader, cluster.First(peer => peer != cluster.Leader));

        _network.Partition([cluster.ToList().IndexOf(frozen)]);

        // The old leader steps down when its followers are silent. By then they must have a new one.
        await Eventually.HoldsAsync(() => other.Consensus.Leader is { } leader && leader != frozen.Id);
        Assert.Equal(frozen.Id, frozen.Consensus.Leader);
        await Eventually.HoldsAsync(() => frozen.Consensus.Leader is null);
        _network.Heal();
    }

    [Theory]
    [InlineData("AppendEntries", RaftStream.AppendEntries)]
    [InlineData("InstallSnapshot", RaftStream.InstallSnapshot)]
    public void The_library_numbers_the_requests_that_carry_the_log_as_expected(string name, byte number)
    {
        var type = typeof(RaftCluster).Assembly.GetTypes().Single(static type => type is { IsEnum: true, Name: "MessageType" });

        Assert.Equal(number, (byte)Enum.Parse(type, name));
    }

    private static StateOperation CreateLargePin(int number)
    {
        var pin = TestPeer.Request(number);
        return StateOperation.Put(pin with { Options = pin.Options with { Name = new string('x', 900_000) } });
    }
}
