using Cluster.Consensus.Placement;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Placement.MoveFixture;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>The peer 1 is replaced by the peer 3, which is still fetching when the peer 1 returns.</summary>
public sealed class ReturnTests
{
    [Theory]
    [InlineData(0, "1 2")]
    [InlineData(89, "1 2")]
    [InlineData(90, "2 3")]
    public async Task A_returning_holder_ends_a_replacement_that_has_fetched_less_than_nine_tenths(uint percent, string expected)
    {
        await using var cluster = await ReplaceAsync();
        cluster.Peer.Copies.Fetched = cluster.Peer.Copies.Size / 100 * percent;
        await ReturnAsync(cluster);
        Assert.Equal(expected, cluster.GetHolders());
    }

    [Fact]
    public async Task The_holder_of_the_only_copy_keeps_it()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 3);
        await cluster.PinAsync([1]);
        cluster.Set(3, CopyState.Waiting);
        cluster.Kill(1);
        await cluster.RunAsync();
        Assert.Equal("(1) 3", cluster.GetHolders());
        await ReturnAsync(cluster);
        Assert.Equal("1", cluster.GetHolders());
    }

    [Fact]
    public async Task A_new_coordinator_ends_the_repair_once_the_holder_has_reported_its_copy()
    {
        await using var cluster = await ReplaceAsync();
        cluster.Revive(1);
        cluster.Restart();
        await cluster.RunAsync();
        Assert.Equal("2 3", cluster.GetHolders());

        cluster.Peer.Copies.Retaining.Add(Id(1));
        cluster.Pass(TimeSpan.FromSeconds(2));
        await cluster.RunAsync();
        Assert.Equal("1 2", cluster.GetHolders());
        Assert.Empty(cluster.Peer.State.Find(Cid(1))!.ReplacedPeers);
    }

    [Fact]
    public async Task One_replacement_goes_on_while_a_second_holder_is_still_away()
    {
        await using var cluster = new MoveFixture(Automatic, 0, 1, 2, 3, 4);
        await cluster.PinAsync([0, 1, 2]);
        Array.ForEach([3, 4], peer => cluster.Set(peer, CopyState.Waiting));
        cluster.Kill(1);
        cluster.Kill(2);
        await cluster.RunAsync();
        await ReturnAsync(cluster);
        Assert.Matches("^0 1 [34]$", cluster.GetHolders());
        await ReturnAsync(cluster, peer: 2);
        Assert.Equal("0 1 2", cluster.GetHolders());
    }

    [Theory]
    [InlineData("drained")]
    [InlineData("removed")]
    [InlineData("untrusted")]
    public async Task No_pin_goes_back_to_a_peer_that_cannot_be_relied_on(string peer)
    {
        await using var cluster = await ReplaceAsync();
        if (peer == "drained")
            await cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);
        else
            (peer == "removed" ? cluster.Peerset.Members : cluster.Peerset.Trusted).Remove(Id(1));
        await ReturnAsync(cluster);
        Assert.Equal("2 3", cluster.GetHolders());
    }

    [Fact]
    public async Task No_pin_goes_back_to_a_peer_that_its_rule_forbids()
    {
        await using var cluster = await ReplaceAsync();
        var pin = cluster.Peer.State.Find(Cid(1))!;
        var rule = Metadata.From([new(PlacementKeys.Only, "disk=ssd")]);
        await cluster.Peer.ForceAsync(pin with { Options = pin.Options with { Metadata = rule } });
        await ReturnAsync(cluster);
        Assert.False(cluster.Peer.State.Find(Cid(1))!.IsAllocatedTo(Id(1)));
    }

    [Fact]
    public async Task A_copy_on_a_peer_that_no_repair_has_replaced_changes_no_holder()
    {
        await using var cluster = new MoveFixture(Automatic, 1, 2, 3);
        await cluster.PinAsync([2, 3]);
        cluster.Set(3, CopyState.Waiting);
        await ReturnAsync(cluster);
        Assert.Equal(0, cluster.Writes);
    }

    [Fact]
    public async Task A_silent_holder_is_replaced_only_after_the_silence_delay()
    {
        var options = Automatic with { Replicas = Automatic.Replicas with { SilenceDelay = GoDuration.FromMinutes(10) } };
        await using var cluster = new MoveFixture(options, 1, 2, 3);
        await cluster.PinAsync([1, 2]);
        cluster.Kill(1);
        foreach (var (minutes, holders) in new[] { (0, "1 2"), (9, "1 2"), (1, "2 3") })
        {
            cluster.Pass(TimeSpan.FromMinutes(minutes));
            await cluster.RunAsync();
            Assert.Equal(holders, cluster.GetHolders());
        }
    }

    [Fact]
    public async Task The_survey_of_an_automatic_repair_counts_replacements_and_not_new_pins()
    {
        await using var cluster = await ReplaceAsync();
        await cluster.PinAsync([2, 3]);
        var report = await cluster.Survey.SurveyAutomaticRepairAsync(default);
        Assert.Equal((1, (long)cluster.Peer.Copies.Size, false), (report.Fetching, report.Bytes, report.Settled));
    }

    [Theory]
    [InlineData(false, 5)]
    [InlineData(true, 120)]
    public async Task An_election_is_repeated_rarely_while_nothing_is_to_be_moved(bool isIdle, int seconds)
    {
        await using var cluster = new MoveFixture(Automatic, 1);
        var coordinator = cluster.Peer.Create<MoveCoordinator>();
        Assert.True(await coordinator.IsLocalAsync(isIdle, default));
        cluster.Peer.Copies.Ranks[Id(1)] = 4;
        cluster.Pass(TimeSpan.FromSeconds(seconds - 1));
        Assert.True(await coordinator.IsLocalAsync(isIdle, default));
        cluster.Pass(TimeSpan.FromSeconds(1));
        Assert.False(await coordinator.IsLocalAsync(isIdle, default));
    }

    private static async Task<MoveFixture> ReplaceAsync()
    {
        var cluster = new MoveFixture(Automatic, 1, 2, 3);
        await cluster.PinAsync([1, 2]);
        cluster.Set(3, CopyState.Waiting);
        cluster.Kill(1);
        await cluster.RunAsync();
        Assert.Equal("2 3", cluster.GetHolders());
        return cluster;
    }

    private static async Task ReturnAsync(MoveFixture cluster, int peer = 1)
    {
        cluster.Peer.Copies.Retaining.Add(Id(peer));
        cluster.Revive(peer);
        await cluster.RunAsync();
    }
}
