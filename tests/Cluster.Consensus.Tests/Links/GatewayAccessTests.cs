using Cluster.Consensus.Figures;
using Cluster.Contracts;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Links;

public sealed class GatewayAccessTests
{
    [Theory]
    [InlineData("CONTENT_ACCESS=keys", "CONTENT_SERVE=pins", 1)]
    [InlineData("CONTENT_ACCESS=keys", "CONTENT_ACCESS=open", 0)]
    [InlineData("CONTENT_ACCESS=keys", "CONTENT_SERVE=sites", 0)]
    [InlineData("CONTENT_ACCESS=open", "CONTENT_SERVE=pins", 0)]
    public void A_gateway_that_is_open_by_default_beside_a_closed_one_is_reported(string first, string second, int expected)
    {
        V1.PeerFigures[] peers = [Report(first), Report(second)];

        Assert.Equal(expected, GatewayAccessRule.FindProblems(peers).Count());
        Assert.Equal(expected, GatewayAccessRule.Diagnose(peers).Count(finding => !finding.IsNote));
    }

    [Fact]
    public void An_older_peer_gets_a_note_and_an_absent_one_nothing()
    {
        V1.PeerFigures[] peers = [Report("CONTENT_ACCESS=keys"), new() { Peer = new() { Name = "old" }, Counts = new() }, new()];

        Assert.Empty(GatewayAccessRule.FindProblems(peers));
        Assert.True(Assert.Single(GatewayAccessRule.Diagnose(peers)).IsNote);
    }

    [Theory]
    [InlineData("CONTENT_ACCESS=keys", true)]
    [InlineData("CONTENT_SERVE=sites", true)]
    [InlineData("CONTENT_SERVE=pins", true)]
    [InlineData("PINONLYONTRUSTEDPEERS=true", true)]
    [InlineData("REPLICAS_UNPINGRACE=72h", true)]
    [InlineData("REPLICAS_UNPINHISTORY=999h", true)]
    [InlineData("REPLICAS_RELEASEDELAY=1h", true)]
    [InlineData("CONTENT_ACCESS=open", false)]
    [InlineData("CONTENT_SERVE=stored", false)]
    [InlineData("REPLICAS_RELEASEDELAY=1s", false)]
    public void An_invite_carries_a_setting_only_if_that_protects_content(string setting, bool isCarried)
    {
        var (inviter, defaults) = (Configure(setting), Configure("CONTENT_DOMAIN=localhost"));

        var invited = ContentProtection.Apply(defaults, ContentProtection.Export(inviter, anyPeerNeedsKey: false), isFollower: false);

        Assert.NotEqual(defaults.ToJson(), inviter.ToJson());
        Assert.Equal((isCarried ? inviter : defaults).ToJson(), invited.ToJson());
    }

    private static ClusterConfiguration Configure(string setting)
    {
        var variables = new Dictionary<string, string> { ["CLUSTER_" + setting.Split('=')[0]] = setting.Split('=')[1] };
        var context = new ConfigurationContext { Folder = "/peer", Environment = variables };
        var defaults = DefaultConfiguration.Defaults("crdt", "pebble", new byte[32], context);
        return ConfigurationLoader.ApplyEnvironment(defaults.WithContentApi(), context);
    }

    private static V1.PeerFigures Report(string setting) => new()
    {
        Peer = new() { Id = PrivateKey.GenerateEd25519().PeerId.ToByteString() },
        Counts = new() { GatewayAccess = (int)ContentProtection.GetAccess(Configure(setting)) },
    };
}
