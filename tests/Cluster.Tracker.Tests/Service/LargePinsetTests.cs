using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Service;

public sealed class LargePinsetTests
{
    [Fact]
    public async Task A_burst_of_remote_pins_is_listed_and_only_a_local_copy_gets_a_row()
    {
        await using var peer = await TrackerFixture.OpenInStillTimeAsync();
        peer.State.Put(CreatePin(0, TrackerFixture.Other), CreatePin(1, TrackerFixture.Self));
        await peer.UntilAsync(CidOf(1), TrackerStatus.Pinned);
        await TrackerFixture.UntilAsync(() => peer.Tracker.Total == 1);

        // Made by hand: after its record, before its record, and without one.
        foreach (var number in (int[])[0, 900, 5000])
            peer.Connector.Pins[CidOf(number)] = DaemonPin.Recursive;
        var checks = peer.Connector.Questions;
        peer.State.Put([.. Enumerable.Range(2, 998).Select(number => CreatePin(number, TrackerFixture.Other))]);
        await TrackerFixture.UntilAsync(() => peer.Tracker is { Total: 2, RetainedCount: 1, Omissions.UncheckedFrom: null });
        Assert.Equal(TrackedPinState.Retained, peer.Tracker.View(CidOf(900)).State);
        Assert.Equal(OmittedPins.MaxSingleRequests, peer.Connector.Questions - checks);
        Assert.Empty(peer.Connector.Unpinned);

        await peer.StopTrackerAsync();
        await peer.StartTrackerAsync();
        Assert.Equal(Enumerable.Range(0, 1000).Select(CidOf), (await peer.ListAsync()).Select(info => info.Cid.ToCid()));
        Assert.Equal(999, (await peer.ListAsync(TrackerStatus.Remote)).Count);
        var status = await peer.StatusAsync(CidOf(901));
        Assert.Equal((TrackerStatus.Remote, "name", "peer1", true), (status.Status, status.Name, status.PeerName, status.InPinset));
        Assert.Equal(TrackerStatus.Unpinned, (await peer.StatusAsync(CidOf(5000))).Status);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public async Task A_report_admits_further_copies_until_the_check_or_the_search_has_ended(int pins)
    {
        await using var peer = await TrackerFixture.OpenAsync();
        await UntilReportAsync(report => report.Header.Presence == PeerPresence.Present);
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (pins > OmittedPins.MaxSingleRequests)
            peer.Connector.Listing = released.Task;
        else
            peer.Connector.Answering = released.Task;
        peer.Connector.Pins[CidOf(pins - 1)] = DaemonPin.Recursive;
        peer.State.Put([.. Enumerable.Range(0, pins).Select(number => CreatePin(number, TrackerFixture.Other))]);
        await peer.UntilAsync(CidOf(0), TrackerStatus.Remote);

        Assert.True(await peer.ReportCopiesAsync() is { Header: { Presence: PeerPresence.Present, MayRetainMore: true }, Copies: [] });

        released.SetResult();
        await UntilReportAsync(report => report.Header is { Presence: PeerPresence.Present, MayRetainMore: false });
        var copy = Assert.Single((await peer.ReportCopiesAsync()).Copies);
        Assert.Equal((CidOf(pins - 1), CopyState.Retained), (copy.Cid.ToCid(), copy.State));

        async Task UntilReportAsync(Func<ReportCopiesResponse, bool> isWanted)
        {
            using var timeout = new CancellationTokenSource(TrackerFixture.Patience);
            while (!isWanted(await peer.ReportCopiesAsync()))
                timeout.Token.ThrowIfCancellationRequested();
        }
    }

    [Fact]
    public async Task A_load_queues_no_listed_pin_and_statuses_name_its_progress()
    {
        await using var peer = new TrackerFixture();
        var loading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        (peer.State.Loading, peer.State.AnnouncedTotal) = (loading.Task, 50_000);
        peer.State.Put([.. Enumerable.Range(0, 702).Select(i => CreatePin(i, i <= 700 ? TrackerFixture.Self : TrackerFixture.Other))]);
        for (var i = 0; i < 700; i++)
            peer.Connector.Pins[CidOf(i)] = DaemonPin.Recursive;
        await peer.StartAsync();
        await TrackerFixture.UntilAsync(() => peer.Tracker.Load is { Read: 700 });

        var unread = await peer.StatusAsync(CidOf(700), peer.State.Sequence);
        Assert.Equal((TrackerStatus.PinQueued, "the tracker is loading the pinset: 700 of 50000 pins"), (unread.Status, unread.Error));
        Assert.Equal(unread.Cid, Assert.Single(await peer.ListAsync(TrackerStatus.PinQueued)).Cid);
        Assert.Equal(
            [.. Enumerable.Repeat(TrackerStatus.Pinned, 700), TrackerStatus.PinQueued, TrackerStatus.Remote],
            (await peer.ListAsync()).Select(info => info.Status));

        loading.SetResult();
        await peer.UntilAsync(CidOf(700), TrackerStatus.Pinned);
        Assert.Equal(unread.Cid, Assert.Single(peer.Connector.PinRequests).Cid);
    }

    [Fact]
    public async Task During_a_load_a_direct_copy_is_not_pinned_for_a_pin_that_became_recursive()
    {
        await using var peer = await TrackerFixture.OpenInStillTimeAsync();
        peer.State.Put(FakeState.PinOf(CidOf(700), depth: 0), FakeState.PinOf(CidOf(701), depth: 0));
        await peer.UntilAsync(CidOf(700), TrackerStatus.Pinned);
        await peer.UntilAsync(CidOf(701), TrackerStatus.Pinned);
        await peer.StopTrackerAsync();
        var loading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        (peer.State.Loading, peer.State.AnnouncedTotal) = (loading.Task, 50_000);
        peer.State.Put([.. Enumerable.Range(0, 701).Select(i => CreatePin(i, i == 700 ? TrackerFixture.Self : TrackerFixture.Other))]);
        peer.State.Forget(newEpoch: false);
        await peer.StartTrackerAsync();
        await TrackerFixture.UntilAsync(() => peer.Tracker.Load is { Read: 700 });

        var changed = await peer.StatusAsync(CidOf(700), peer.State.Sequence);
        var unchanged = await peer.StatusAsync(CidOf(701), peer.State.Sequence);
        loading.SetResult();

        Assert.Equal((TrackerStatus.PinQueued, TrackerStatus.Pinned), (changed.Status, unchanged.Status));
    }

    private static Pin CreatePin(int number, byte[] peer) => FakeState.PinOf(CidOf(number), -1, "name", peer);
}
