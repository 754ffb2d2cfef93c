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

    [Fact]
    public async Task A_report_lists_good_copies_among_the_others_on_request()
    {
        await using var peer = await TrackerFixture.OpenAsync();
        peer.Connector.Hanging[CidOf(2)] = true;
        peer.State.Put(FakeState.PinOf(CidOf(1)), FakeState.PinOf(CidOf(2)), FakeState.PinOf(CidOf(3)));
        await peer.UntilAsync(CidOf(1), TrackerStatus.Pinned);
        await peer.UntilAsync(CidOf(3), TrackerStatus.Pinned);
        await WaitUntilPresentAsync(peer);

        var report = await peer.ReportCopiesAsync(listGood: true);

        Assert.True(report.Header.ListsGood);
        (Ipld.Cid, CopyState)[] expected = [(CidOf(1), CopyState.Good), (CidOf(2), CopyState.Waiting), (CidOf(3), CopyState.Good)];
        Assert.Equal(expected.Order(), report.Copies.Select(copy => (copy.Cid.ToCid(), copy.State)));
    }

    [Fact]
    public async Task A_report_says_that_a_queued_pin_has_not_searched()
    {
        await using var peer = await TrackerFixture.OpenAsync(new() { ConcurrentPins = 1, StallDelay = TimeSpan.FromHours(1) });
        peer.Connector.Hanging[CidOf(1)] = true;
        peer.State.Put(FakeState.PinOf(CidOf(1)), FakeState.PinOf(CidOf(2)));
        await WaitUntilPresentAsync(peer);

        var copy = Assert.Single((await peer.ReportCopiesAsync(of: CidOf(2))).Copies);

        Assert.Equal((CopyState.Waiting, true, 0u), (copy.State, copy.HasSearchSeconds, copy.SearchSeconds));
    }

    [Fact]
    public async Task A_copy_is_unknown_after_a_change_of_disks_until_it_is_hashed()
    {
        await using var peer = await TrackerFixture.OpenAsync(new() { StoreMarks = "stand-in" });
        peer.State.Put(FakeState.PinOf(CidOf(1)));
        await peer.UntilAsync(CidOf(1), TrackerStatus.Pinned);
        await WaitUntilPresentAsync(peer);
        Hash(peer);
        for (var starts = 0; starts < 2; starts++)
        {
            await peer.StopTrackerAsync();
            peer.Settings = peer.Settings with { StoreMarks = "disk" };
            await peer.StartTrackerAsync();
            Assert.Equal(CopyState.Unknown, Assert.Single((await WaitUntilPresentAsync(peer)).Copies).State);
        }

        Hash(peer);
        Assert.Equal(CopyState.Good, Assert.Single((await peer.ReportCopiesAsync(listGood: true)).Copies).State);
    }

    [Fact]
    public async Task A_copy_that_is_marked_as_spare_is_unknown_until_its_check_has_taken_it_back()
    {
        await using var peer = await TrackerFixture.OpenAsync();
        peer.State.Put(FakeState.PinOf(CidOf(1)));
        await peer.UntilAsync(CidOf(1), TrackerStatus.Pinned);
        await WaitUntilPresentAsync(peer);

        // The pin may be dated before the tracker's start. Its copy is then due for a hash, and would not count again without one.
        Hash(peer);
        await peer.StopConsensusAsync();
        peer.Tracker.MarkSpare(CidOf(1));
        Assert.Equal(CopyState.Unknown, Assert.Single((await peer.ReportCopiesAsync()).Copies).State);

        await peer.StartConsensusAsync();
        await peer.UntilAsync(CidOf(1), TrackerStatus.Pinned);
        Assert.Empty((await WaitUntilPresentAsync(peer)).Copies);
    }

    private static void Hash(TrackerFixture peer) => Assert.True(peer.Tracker.ReportVerified(
        peer.Tracker.BeginHash(peer.Tracker.View(CidOf(1)).Pin!), new(peer.Time.GetUtcNow(), string.Empty), bytes: 0));

    /// <summary>Returns the first report whose copies count.</summary>
    private static async Task<ReportCopiesResponse> WaitUntilPresentAsync(TrackerFixture peer)
    {
        var report = new ReportCopiesResponse();
        await Eventually.HoldsAsync(
            async () => (report = await peer.ReportCopiesAsync()).Header.Presence == PeerPresence.Present, "the peer is present");
        return report;
    }
}
