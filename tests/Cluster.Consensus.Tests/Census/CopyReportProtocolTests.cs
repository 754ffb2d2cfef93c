using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Contracts;
using Google.Protobuf;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Census;

public sealed class CopyReportProtocolTests : IAsyncLifetime
{
    private RpcTestPeer[] _peers = [];

    private RpcTestPeer Counting => _peers[0];

    private RpcTestPeer Other => _peers[1];

    public async ValueTask InitializeAsync() => _peers = await RpcTestPeer.ClusterAsync(2);

    public async ValueTask DisposeAsync() => await Task.WhenAll(_peers.Select(peer => peer.DisposeAsync().AsTask()));

    [Fact]
    public async Task A_peer_without_the_protocol_is_counted_by_its_statuses()
    {
        V1.TrackerStatus[] statuses = [V1.TrackerStatus.Pinned, V1.TrackerStatus.PinError, V1.TrackerStatus.UnexpectedlyUnpinned];
        foreach (var (number, status) in statuses.Index())
            Other.Core.Tracker.Known[TestPeer.Cid(number)] = FakePinTracker.Report(TestPeer.Cid(number), status);
        await Counting.Core.ForceAsync(TestPeer.Request(2) with { MaxDepth = 0 });

        var all = await ReadAsync(new());
        Assert.Equal(PeerPresence.Legacy, all[0].Header.Presence);
        Assert.True(all[^1].Complete);
        Assert.Equal([CopyState.Good, CopyState.Failed, CopyState.Failed], GetStates(all));
        Assert.Equal(TestPeer.Cid(2), Assert.Single(Other.Core.Tracker.Asked).Cid);
        var some = await ReadAsync(new() { Cids = { TestPeer.Cid(0).ToByteString(), TestPeer.Cid(5).ToByteString() } });
        Assert.Equal([CopyState.Good, CopyState.Waiting], GetStates(some));
    }

    [Fact]
    public async Task A_peer_reports_only_to_one_whose_changes_it_has()
    {
        ServeReports();
        var reading = ReadAsync(new() { Position = ByteString.CopyFrom(1) });
        await Other.Core.Clock.PassUntilAsync(reading, TimeSpan.FromSeconds(1));
        Assert.Equal(PeerPresence.Lagging, Assert.Single(await reading).Header.Presence);
    }

    [Fact]
    public async Task A_peer_reports_only_to_a_trusted_one()
    {
        ServeReports();
        Other.Consensus.Trusted.Remove(Counting.Id);
        var error = await Assert.ThrowsAsync<ClusterException>(() => ReadAsync(new()));
        Assert.Equal((ClusterErrorKind.NotTrusted, "it does not trust the counting peer"), (error.Kind, error.Message));
    }

    private static IEnumerable<CopyState> GetStates(List<V1.ReportCopiesResponse> pages) =>
        pages.SelectMany(page => page.Copies).Select(copy => copy.State);

    // None of these requests may reach a tracker.
    private void ServeReports()
    {
        var handler = new CopyReportHandler(new LocalCopyReporter(Other.Consensus, null!, null!, Other.Core.Clock));
        Other.Serve(PeerHandler.ForStream(CopyReportHandler.Method, handler.HandleAsync));
    }

    private async Task<List<V1.ReportCopiesResponse>> ReadAsync(V1.ReportCopiesRequest request)
    {
        await Counting.Host.DialAsync(Other.Id, default);
        var legacy = new LegacyCopyReporter(Counting.Remote, Counting.Core.State, Counting.Core.Metrics);
        var client = new CopyReportClient(Counting.CreateCalls(), legacy, Counting.Core.Metrics, Counting.Core.Clock);
        return await client.ReadAsync(Other.Id, request, default).ToListAsync();
    }
}
