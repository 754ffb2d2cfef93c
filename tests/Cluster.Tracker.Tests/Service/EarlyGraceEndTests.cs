using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Tests.Operations;

namespace Cluster.Tracker.Tests.Service;

public sealed class EarlyGraceEndTests
{
    [Fact]
    public async Task A_lack_of_space_unpins_the_oldest_removed_content_and_nothing_that_is_wanted()
    {
        await using var fixture = await TrackerFixture.OpenAsync(new TrackerOptions { UnpinGrace = TimeSpan.FromDays(1) });
        var cids = Enumerable.Range(0, 5).Select(OperationTrackerFixture.CidOf).ToArray();
        fixture.State.Put([.. cids.Select(static cid => FakeState.PinOf(cid))]);
        foreach (var cid in cids)
            await fixture.UntilAsync(cid, TrackerStatus.Pinned);
        foreach (var removed in new[] { cids[4], cids[3], cids[0], cids[2] })
        {
            fixture.State.Remove(removed);
            await fixture.UntilAsync(removed, TrackerStatus.Unpinned);
        }

        // The first removal is undone. No size is known, so each item counts as a fifth of the repository.
        fixture.State.Put(FakeState.PinOf(cids[4]));
        await fixture.UntilAsync(cids[4], TrackerStatus.Pinned);
        (long Count, long Bytes) ended = default;
        await TrackerFixture.UntilAsync(() => ended.Count > 0 || (ended = fixture.Tracker.EndOldestGrace(150, repoSize: 500)).Count > 0);

        Assert.Equal((2, 200), ended);
        await TrackerFixture.UntilAsync(() => fixture.Tracker.Count(TrackedPinState.UnpinQueued) == 0);
        Assert.Equal([cids[1], cids[2], cids[4]], fixture.Connector.Pins.Keys.Order());
        Assert.Equal(1, fixture.Tracker.EndOldestGrace(long.MaxValue, repoSize: 500).Count);
    }
}
