using Cluster.Consensus.Copies;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;

namespace Cluster.Consensus.Tests.Copies;

public sealed class PublisherTests
{
    [Theory]
    [InlineData("", true)]
    [InlineData("connection refused", false)]
    [InlineData(null, false)]
    public async Task A_publisher_without_free_space_is_alive_if_its_IPFS_daemon_answers(string? error, bool isAlive)
    {
        var remote = new UnreachableRemotePeers { Info = error is null ? null : new() { Ipfs = new() { Id = "ipfs1", Error = error } } };
        await using var peer = new TestPeer(remote: remote, wrap: inner => new FakePeersetConsensus(inner, TestPeer.Self));
        ((FakePeersetConsensus)peer.Consensus).Trusted.Add(TestPeer.Id(1));
        peer.HaveFreeSpace(1);
        peer.Metrics.Update([new Metric { Name = "freespace", Peer = TestPeer.Id(1), Value = "1", Valid = true, Expire = 1 }], []);
        Assert.True(peer.Metrics.IsDaemonSilent(TestPeer.Id(1)));

        var publishers = new PublisherApiService(
            peer.SelfPeer, peer.Consensus, peer.Metrics, remote, calls: null!, links: null!, peer.Clock);
        Assert.Equal(isAlive, (await publishers.ListAliveAsync(default)).Count > 0);
    }
}
