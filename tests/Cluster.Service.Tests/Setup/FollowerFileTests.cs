using Cluster.Contracts.V1;
using Cluster.Model.Configuration;
using Cluster.Service.Setup;

namespace Cluster.Service.Tests.Setup;

public sealed class FollowerFileTests
{
    private readonly Invite _invite = InviteTests.Create(1);

    [Theory]
    [InlineData(false, false, null)]
    [InlineData(true, false, "administrator through two")]
    [InlineData(true, true, "administrator through two")]
    [InlineData(null, false, "unknown whether two")]
    [InlineData(null, true, null)]
    public void No_file_is_written_while_a_trusted_peer_may_trust_the_followers(bool? trustsAll, bool isForced, string? reason)
    {
        PeerFigures member = new() { Peer = new() { Id = _invite.TrustedPeers[0], Name = "two" }, Counts = new() };
        if (trustsAll is { } known)
            member.Counts.TrustsAllPeers = known;
        PeerFigures follower = new() { Peer = new() { Name = "stranger" }, Counts = new() { TrustsAllPeers = true } };

        Assert.Matches(reason ?? "^$", FollowerFile.FindObstacle(_invite, [member, follower], isForced) ?? "");
    }

    [Fact]
    public void No_force_writes_the_file_of_a_peer_that_trusts_all_or_uses_Raft()
    {
        _invite.TrustedPeers.Clear();
        Assert.Contains("replace the *", FollowerFile.FindObstacle(_invite, [], acceptsUnknown: true));

        _invite.Consensus = "raft";
        Assert.Contains("need CRDT mode", FollowerFile.FindObstacle(_invite, [], acceptsUnknown: true));
    }

    [Fact]
    public void The_file_joins_the_cluster_and_trusts_only_its_peers()
    {
        var follower = ConfigurationLoader.Load(
            FollowerFile.Format(_invite), new() { Folder = "/nowhere", Environment = new Dictionary<string, string>(), HostName = "home" });

        Assert.Equal(_invite.Secret.ToByteArray(), follower.Cluster.Secret.ToArray());
        Assert.Equal(_invite.ClusterName, follower.Crdt.ClusterName);
        Assert.Equal("home", follower.Cluster.PeerName);
        Assert.False(follower.Crdt.TrustAll);
        Assert.Equal(Assert.Single(follower.Cluster.PeerAddresses).PeerId, Assert.Single(follower.Crdt.TrustedPeers));
    }
}
