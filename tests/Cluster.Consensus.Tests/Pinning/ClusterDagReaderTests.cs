using Cluster.Consensus.Clients;
using Cluster.Consensus.Status;
using Ipld;

namespace Cluster.Consensus.Tests.Pinning;

public sealed class ClusterDagReaderTests
{
    private static readonly IpldBlock List = ShardingSink.EncodeList([TestPeer.Cid(1)])[0];

    private readonly RecordingTimeProvider _clock = new();
    private readonly FakeIpfsConnector _daemon = new();

    [Fact]
    public async Task A_missing_block_delays_one_caller_and_is_read_when_it_arrives()
    {
        var (block, requests) = (new TaskCompletionSource<ReadOnlyMemory<byte>>(), 0);
        _daemon.GetBlock = _ =>
        {
            requests++;
            return block.Task;
        };
        var reader = new ClusterDagReader(_daemon, _clock);

        var first = reader.ReadLinksAsync(List.Cid, default);
        _clock.Advance(TimeSpan.FromSeconds(5));
        Assert.True(ShardLists.IsLost(await Assert.ThrowsAsync<ClusterException>(() => first)));
        Assert.True(ShardLists.IsLost(await Assert.ThrowsAsync<ClusterException>(() => reader.ReadLinksAsync(List.Cid, default))));

        block.SetResult(List.Data);
        await Eventually.HoldsAsync(() => reader.ReadLinksAsync(List.Cid, default).IsCompletedSuccessfully);
        Assert.Equal([TestPeer.Cid(1)], await reader.ReadLinksAsync(List.Cid, default));
        Assert.Equal(1, requests);
    }

    [Fact]
    public async Task A_corrupt_block_is_neither_believed_nor_remembered_nor_called_lost()
    {
        var reader = new ClusterDagReader(_daemon, _clock);
        _daemon.GetBlock = _ => Task.FromResult(ShardingSink.EncodeList([TestPeer.Cid(2)])[0].Data);
        var error = await Assert.ThrowsAsync<ClusterException>(() => reader.ReadLinksAsync(List.Cid, default));
        Assert.False(ShardLists.IsLost(error));
        Assert.True(ShardLists.IsLostOrCorrupt(error));

        _daemon.GetBlock = _ => Task.FromResult(List.Data);
        Assert.Equal([TestPeer.Cid(1)], await reader.ReadLinksAsync(List.Cid, default));
    }
}
