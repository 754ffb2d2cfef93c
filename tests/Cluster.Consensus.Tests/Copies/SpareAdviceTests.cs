using Cluster.Consensus.Copies;
using Cluster.Contracts.Api.V1;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Copies;

/// <summary>Peer 1 runs, peer 2 is dead, and peer 3 is down for maintenance.</summary>
public sealed class SpareAdviceTests
{
    private static readonly SpareAdvice Advice = new(new HashSet<Libp2p.PeerId> { Id(1) }, [Id(3)], DateTimeOffset.UnixEpoch.AddHours(1));

    [Theory]
    [InlineData(SpareReason.Confirmation, 2, "^ipfs-cluster-ctl peers drain ")]
    [InlineData(SpareReason.Confirmation, 1, "^ipfs-cluster-ctl repair$")]
    [InlineData(SpareReason.Confirmation, 3, "^$")]
    [InlineData(SpareReason.Update, 2, "^ipfs-cluster-ctl peers drain ")]
    [InlineData(SpareReason.Update, 1, "^pin rm$")]
    public void A_pin_is_given_up_only_if_no_other_command_ends_the_wait(SpareReason reason, int holder, string command)
    {
        var group = new SpareGroup { Reason = reason, AwaitedCid = Cid(1).ToString(), Command = "pin rm" };

        Advice.Correct(group, Request(1, Factors(1, 1)) with { Allocations = [Id(holder)] });

        Assert.Matches(command, group.Command);
        Assert.Equal((group.Command == "pin rm", holder == 2 ? $"{Id(2)}" : ""), (group.AwaitedCid.Length > 0, group.AwaitedPeer));
    }

    [Theory]
    [InlineData(59, "")]
    [InlineData(45, "ipfs-cluster-ctl repair")]
    public void A_repair_is_advised_only_when_a_move_takes_longer_than_usual(int spareAtMinute, string command)
    {
        var since = new Google.Protobuf.WellKnownTypes.Timestamp { Seconds = 60 * spareAtMinute };
        var group = new SpareGroup { Reason = SpareReason.Confirmation, AwaitedCid = Cid(1).ToString(), OldestTime = since };
        Advice.Correct(group, Request(1, Factors(1, 1)) with { Allocations = [Id(1)] });
        Assert.Equal(command, group.Command);
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(2, "peers drain")]
    public void No_drain_is_advised_for_a_peer_that_runs(int awaited, string command)
    {
        var group = new SpareGroup { Reason = SpareReason.Upload, AwaitedPeer = $"{Id(awaited)}", Command = "peers drain" };
        Advice.Correct(group, null);
        Assert.Equal(command, group.Command);
    }
}
