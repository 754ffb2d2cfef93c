using Cluster.Contracts.V1;
using Cluster.Tracker.Tests.Operations;
using SpareReason = Cluster.Contracts.Api.V1.SpareReason;

namespace Cluster.Tracker.Tests.Service;

public sealed class MinRetentionTests
{
    [Fact]
    public async Task The_retention_counts_from_the_removal_and_only_while_the_tracker_runs()
    {
        var (time, cid) = (new FakeTimeProvider(), OperationTrackerFixture.CidOf(1));
        await using var peer = new TrackerFixture(new() { MinRetention = TimeSpan.FromHours(3) }) { Time = time };
        await peer.StartAsync();
        peer.State.Put(FakeState.PinOf(cid));
        await peer.UntilAsync(cid, TrackerStatus.Pinned);
        time.Advance(TimeSpan.FromHours(5));
        peer.State.Remove(cid);
        await peer.UntilAsync(cid, TrackerStatus.Unpinned);
        PassAndCheck(hours: 2);

        await peer.StopTrackerAsync();
        time.Advance(TimeSpan.FromDays(9));
        await peer.StartTrackerAsync();
        var group = Assert.Single(peer.Spare.Count().Groups);
        Assert.Equal((SpareReason.Retention, 1L), (group.Reason, group.Copies));
        Assert.Empty(peer.Connector.Unpinned);

        PassAndCheck(hours: 1);
        await TrackerFixture.UntilAsync(() => peer.Connector.Pins.IsEmpty);

        void PassAndCheck(int hours)
        {
            time.Advance(TimeSpan.FromHours(hours));
            peer.Tracker.MarkSpare(cid);
        }
    }
}
