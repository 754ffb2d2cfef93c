using Cluster.Contracts;
using Cluster.Contracts.V1;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Service;

/// <summary>A copy that a report does not list counts as good, so a tracker must not report from an index that may be wrong.</summary>
public sealed class CopyReportTests
{
    [Fact]
    public async Task No_copy_counts_while_the_IPFS_daemon_is_away_or_has_returned_empty()
    {
        await using var peer = await TrackerFixture.OpenAsync();
        peer.State.Put(FakeState.PinOf(CidOf(1), -1, "name", TrackerFixture.Self));
        await peer.UntilAsync(CidOf(1), TrackerStatus.Pinned);
        Assert.Empty((await WaitUntilPresentAsync(peer)).Copies);

        peer.Connector.SetUp(false);
        await TrackerFixture.UntilAsync(() => peer.IsDaemonAway);
        Assert.Equal(PeerPresence.IpfsDown, (await peer.ReportCopiesAsync()).Header.Presence);

        peer.Connector.Pins.Clear();
        peer.Connector.Hanging[CidOf(1)] = true;
        peer.Connector.SetUp(true);
        var copy = Assert.Single((await WaitUntilPresentAsync(peer)).Copies);
        Assert.Equal((CidOf(1), true), (copy.Cid.ToCid(), copy.MayBeLost));
    }

    /// <summary>Returns the first report whose copies count.</summary>
    private static async Task<ReportCopiesResponse> WaitUntilPresentAsync(TrackerFixture peer)
    {
        var report = new ReportCopiesResponse();
        await Eventually.HoldsAsync(
            async () => (report = await peer.ReportCopiesAsync()).Header.Presence == PeerPresence.Present, "the peer is present");
        return report;
    }
}
