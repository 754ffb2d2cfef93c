using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Cluster.Service.Setup;

namespace Cluster.Service.Tests.Setup;

public sealed class ContentAccessTests
{
    [Theory]
    [InlineData(IpfsReach.Private, "CONTENT_SERVE", "blocks", true)]
    [InlineData(IpfsReach.Private, "CONTENT_ACCESS", "open", false)]
    [InlineData(IpfsReach.Private, "FOLLOWERMODE", "true", false)]
    [InlineData(IpfsReach.Unknown, "CONTENT_SERVE", "pins", true)]
    [InlineData(IpfsReach.Public, "CONTENT_SERVE", "pins", false)]
    [InlineData(IpfsReach.Loopback, "CONTENT_SERVE", "pins", false)]
    [InlineData(IpfsReach.Loopback, "CONTENT_LISTENMULTIADDRESS", "/ip4/0.0.0.0/tcp/9098", true)]
    public void Outside_the_public_network_the_content_gateway_follows_the_keys(IpfsReach reach, string name, string value, bool follows)
    {
        var variables = new Dictionary<string, string>
        {
            [ContentApiSection.ListenVariable] = "/ip4/127.0.0.1/tcp/9098",
            ["CLUSTER_" + name] = value,
        };
        var configuration = ConfigurationLoader.Load(
            FollowerFile.Format(InviteTests.Create(1)), new() { Folder = "/nowhere", Environment = variables, HostName = "home" });

        Assert.Equal(follows, ContentAccess.FollowsKeys(configuration, reach));
    }
}
