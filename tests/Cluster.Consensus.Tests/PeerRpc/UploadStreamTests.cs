using System.Runtime.CompilerServices;
using Cluster.Consensus.PeerRpc;
using Cluster.Contracts;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PeerRpc;

public sealed class UploadStreamTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData(1, 256, 64)]
    [InlineData(8, 512, 213)]
    [InlineData(24, 1024, 640)]
    [InlineData(24, 256, 128)]
    public void A_peer_announces_as_many_uploads_as_its_memory_and_its_streams_allow(long gibibytes, int streams, int expected)
    {
        var limit = UploadStreams.GetLimit(new(gibibytes << 30), new ResourceLimits { InboundStreamsPerPeer = streams });
        Assert.Equal(expected, UploadStreams.Find(["/ipfs/id/1.0.0", UploadStreams.GetProtocol(limit)]));
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("-1", null)]
    [InlineData("99999999999", null)]
    [InlineData("0", 64)]
    [InlineData("1000000", 4096)]
    public void An_announcement_that_makes_no_sense_is_ignored_or_bounded(string number, int? expected) =>
        Assert.Equal(expected, UploadStreams.Find([$"/cluster-micro/upload-streams/{number}"]));

    [Fact]
    public async Task Uploads_whose_clients_pause_hold_up_no_further_one()
    {
        var peers = await RpcTestPeer.ClusterAsync(2, served: new() { Uploads = 2 * UploadStreams.Default });
        await using var cluster = new TestCluster(peers);
        await (await peers[0].Host.DialAsync(peers[1].Id)).Identified.WaitAsync(Limit);
        var resumed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task[] slow = [.. Enumerable.Range(0, UploadStreams.Default).Select(number => UploadAsync(number, resumed.Task))];

        await UploadAsync(UploadStreams.Default, Task.CompletedTask).WaitAsync(Limit);

        resumed.SetResult();
        await Task.WhenAll(slow).WaitAsync(Limit);

        Task UploadAsync(int number, Task end) =>
            peers[0].Remote.DaemonOf(peers[1].Id).PutBlocksAsync(SendAsync(number, end), static () => null, static _ => { }, default);
    }

    private static async IAsyncEnumerable<IReadOnlyList<V1.Block>> SendAsync(
        int number, Task end, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        yield return [new() { Cid = TestPeer.Cid(number).ToByteString() }];
        await end.WaitAsync(cancellationToken);
    }
}
