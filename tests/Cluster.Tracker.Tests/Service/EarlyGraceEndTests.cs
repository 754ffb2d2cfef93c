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
        await Eventually.HoldsAsync(async () => await fixture.Removed.MeasureAsync(long.MaxValue, repoSize: 500, default) == 300);

        Assert.Equal((2, 200), await fixture.Removed.EndOldestAsync(150, repoSize: 500, default));
        await TrackerFixture.UntilAsync(() => fixture.Tracker.Count(TrackedPinState.UnpinQueued) == 0);
        Assert.Equal([cids[1], cids[2], cids[4]], fixture.Connector.Pins.Keys.Order());
        Assert.Equal(1, (await fixture.Removed.EndOldestAsync(long.MaxValue, repoSize: 500, default)).Count);
    }

    [Fact]
    public async Task Small_content_keeps_its_grace_if_a_larger_one_makes_the_room_alone()
    {
        await using var fixture = await TrackerFixture.OpenAsync(new TrackerOptions { UnpinGrace = TimeSpan.FromDays(1) });
        var cids = Enumerable.Range(0, 4).Select(OperationTrackerFixture.CidOf).ToArray();
        foreach (var (cid, bytes) in cids.Zip<Ipld.Cid, ulong>([10, 10, 400, 50]))
        {
            fixture.Connector.Sizes[cid] = bytes;
            fixture.State.Put(FakeState.PinOf(cid));
            await fixture.UntilAsync(cid, TrackerStatus.Pinned);
            fixture.State.Remove(cid);
            await fixture.UntilAsync(cid, TrackerStatus.Unpinned);
        }

        await Eventually.HoldsAsync(async () => await fixture.Removed.MeasureAsync(long.MaxValue, repoSize: 500, default) == 470);
        Assert.Equal((2, 410), await fixture.Removed.EndOldestAsync(405, repoSize: 500, default));
        await TrackerFixture.UntilAsync(() => fixture.Tracker.Count(TrackedPinState.UnpinQueued) == 0);
        Assert.Equal([cids[1], cids[3]], fixture.Connector.Pins.Keys.Order());
    }

    [Theory]
    [InlineData(80, 80, new[] { 0, 1, 3, 4 })]
    [InlineData(1000, 160, new[] { 0, 1, 4 })]
    [InlineData(1000, 200, new[] { 1, 4 })]
    public async Task A_user_over_the_quota_gives_first_and_the_others_only_what_is_still_needed(long bytes, long needed, int[] kept)
    {
        await using var fixture = await TrackerFixture.OpenAsync(new TrackerOptions { UnpinGrace = TimeSpan.FromDays(1) });
        var cids = Enumerable.Range(0, 5).Select(OperationTrackerFixture.CidOf).ToArray();
        foreach (var (cid, owner) in cids.Zip(["bob", "carol", "alice", "alice", "alice"]))
        {
            fixture.Connector.Sizes[cid] = 80;
            fixture.FormerOwners.Owners[cid] = owner;
            fixture.State.Put(FakeState.PinOf(cid));
            await fixture.UntilAsync(cid, TrackerStatus.Pinned);
            fixture.State.Remove(cid);
            await fixture.UntilAsync(cid, TrackerStatus.Unpinned);
        }

        await Eventually.HoldsAsync(async () => await fixture.Removed.MeasureAsync(long.MaxValue, repoSize: 500, default) == 400);
        await fixture.Removed.EndExcessFirstAsync(bytes, needed, repoSize: 500, default);
        await TrackerFixture.UntilAsync(() => fixture.Tracker.Count(TrackedPinState.UnpinQueued) == 0);
        Assert.Equal(kept.Select(at => cids[at]), fixture.Connector.Pins.Keys.Order());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Removed_content_that_was_lost_with_a_disk_is_no_source_of_space(bool hasFetchCountedIt)
    {
        await using var fixture = new TrackerFixture(new TrackerOptions { UnpinGrace = TimeSpan.FromDays(1) });
        fixture.Connector.UpSince = new() { Seconds = 1_700_000_000 };
        await fixture.StartAsync();
        var cid = OperationTrackerFixture.CidOf(1);
        if (hasFetchCountedIt)
            fixture.Connector.Sizes[cid] = 100;
        fixture.State.Put(FakeState.PinOf(cid));
        await fixture.UntilAsync(cid, TrackerStatus.Pinned);
        fixture.Connector.Sizes[cid] = 100;
        fixture.State.Remove(cid);
        await Eventually.HoldsAsync(async () => await fixture.Removed.MeasureAsync(long.MaxValue, repoSize: 500, default) == 100);

        fixture.Connector.Sizes[cid] = 0;
        fixture.Connector.UpSince = new() { Seconds = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1 };
        fixture.Connector.SetUp(true);
        await Eventually.HoldsAsync(async () => await fixture.Removed.MeasureAsync(long.MaxValue, repoSize: 500, default) == 0);
    }

    [Fact]
    public async Task A_purge_that_nothing_holds_up_reports_no_error()
    {
        await using var fixture = await TrackerFixture.OpenAsync(new TrackerOptions { UnpinGrace = TimeSpan.FromDays(1) });
        var cid = OperationTrackerFixture.CidOf(1);
        fixture.State.Put(FakeState.PinOf(cid));
        await fixture.UntilAsync(cid, TrackerStatus.Pinned);
        fixture.State.Remove(cid);
        await fixture.UntilAsync(cid, TrackerStatus.Unpinned);

        Assert.Equal(new EndGraceResponse { Ended = 1 }, await fixture.Removed.PurgeAsync([cid], default));
        await TrackerFixture.UntilAsync(() => fixture.Connector.Pins.IsEmpty);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_purge_fails_for_a_version_of_other_holders_only_if_it_is_stored_here(bool isStored)
    {
        await using var fixture = await TrackerFixture.OpenAsync(new TrackerOptions { UnpinGrace = TimeSpan.FromDays(1) });
        var old = OperationTrackerFixture.CidOf(1);
        var next = OperationTrackerFixture.CidOf(2);
        fixture.Connector.Failing[next] = "not found";

        // A peer that is no holder has a row for a version only because that follows another.
        var remote = FakeState.PinOf(old, allocations: [[9]]);
        remote.Options.PinUpdate = Google.Protobuf.ByteString.CopyFrom(OperationTrackerFixture.CidOf(3).Bytes);
        fixture.State.Put(remote);
        var update = FakeState.PinOf(next);
        update.Options.PinUpdate = Google.Protobuf.ByteString.CopyFrom(old.Bytes);
        fixture.State.Put(update);
        await fixture.UntilAsync(next, TrackerStatus.PinError);
        fixture.State.Remove(old);
        await TrackerFixture.UntilAsync(() => fixture.Tracker.View(old).Pin is { IsInGrace: true });
        if (isStored)
            fixture.Connector.Pins[old] = DaemonPin.Recursive;

        Assert.Equal(isStored, (await fixture.Removed.PurgeAsync([old], default)).Error.Length > 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_old_version_yields_its_space_only_once_its_unfinished_update_is_removed_too(bool isPurged)
    {
        await using var fixture = await TrackerFixture.OpenAsync(new TrackerOptions { UnpinGrace = TimeSpan.FromDays(1) });
        var old = OperationTrackerFixture.CidOf(1);
        var next = OperationTrackerFixture.CidOf(2);
        fixture.Connector.Sizes[old] = 100;
        fixture.Connector.Sizes[next] = 0;
        fixture.Connector.Failing[next] = "not found";
        fixture.State.Put(FakeState.PinOf(old));
        await fixture.UntilAsync(old, TrackerStatus.Pinned);
        var update = FakeState.PinOf(next);
        update.Options.PinUpdate = Google.Protobuf.ByteString.CopyFrom(old.Bytes);
        fixture.State.Put(update);
        await fixture.UntilAsync(next, TrackerStatus.PinError);
        fixture.State.Remove(old);
        await fixture.UntilAsync(old, TrackerStatus.Unpinned);
        if (isPurged)
            Assert.Contains("may not delete the content yet", (await fixture.Removed.PurgeAsync([old], default)).Error);
        Assert.False(fixture.Tracker.Read(core => core.Marks.CanReclaim(old)));

        fixture.Connector.Failing.Clear();
        fixture.State.Remove(next);
        await Eventually.HoldsAsync(async () => await fixture.Removed.MeasureAsync(long.MaxValue, repoSize: 500, default) == 100);
        Assert.Equal((1, 100), await fixture.Removed.EndOldestAsync(100, repoSize: 500, default));
        await TrackerFixture.UntilAsync(() => fixture.Connector.Pins.IsEmpty);
    }
}
