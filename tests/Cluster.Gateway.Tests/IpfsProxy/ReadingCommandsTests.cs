namespace Cluster.Gateway.Tests.IpfsProxy;

public sealed class ReadingCommandsTests
{
    [Fact]
    public async Task A_peer_with_a_minimum_retention_forwards_nothing_that_could_change_its_IPFS_daemon()
    {
        await using var proxy = await ProxyFixture.StartAsync(forwardsOnlyReads: true);
        string[] changing = ["block/rm?arg=x", "block/put", "config?arg=a&arg=b", "files/rm?arg=/a", "repo/verify?drop=true", "id/x"];
        Assert.All(changing, command => Assert.Equal(403, proxy.Post(command).Status));
        Assert.Empty(proxy.Forwarded);

        proxy.Post("swarm/peers");
        Assert.Equal("swarm/peers", Assert.Single(proxy.Forwarded).Command);
    }
}
