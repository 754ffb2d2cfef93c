using Cluster.Contracts.V1;
using Cluster.Hosting.Stores;
using Cluster.Tracker.Evidence;
using Cluster.Tracker.Index;
using Cluster.Tracker.Space;
using Google.Protobuf;
using SpareReason = Cluster.Contracts.Api.V1.SpareReason;

namespace Cluster.Tracker.Tests.Service;

public sealed class UntrackedBlocksTests
{
    private static readonly ByteString Epoch = ByteString.CopyFromUtf8("epoch");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_the_blocks_of_the_first_start_hold_up_collections_also_after_a_restart(bool beginsEmpty)
    {
        await using var peer = new TrackerFixture(new() { GcInterval = TimeSpan.FromDays(1) });
        peer.Connector.HasBlocks = !beginsEmpty;
        await peer.StartAsync();
        await peer.RecordOriginAsync();

        peer.Connector.HasBlocks = beginsEmpty;
        await peer.StopTrackerAsync();
        await peer.StartTrackerAsync();
        await peer.RecordOriginAsync();

        var holds = (await peer.Client.QueueSizeAsync(new())).Holds;
        Assert.Equal(beginsEmpty ? [] : [(SpareReason.OldBlocks, true)], holds.Select(static hold => (hold.Reason, hold.NeedsOperator)));
        Assert.All(holds, static hold => Assert.Contains("ipfs-cluster-ctl ipfs allow-gc", SpaceUseText.Advise(hold)));
    }

    [Theory]
    [InlineData(PinsetSource.Cluster, false, true)]
    [InlineData(PinsetSource.Local, false, false)]
    [InlineData(PinsetSource.NotJoined, false, false)]
    [InlineData(PinsetSource.Unspecified, false, false)]
    [InlineData(PinsetSource.NotJoined, true, true)]
    public async Task A_permission_needs_the_pinset_of_another_peer_or_force(PinsetSource source, bool force, bool isAccepted)
    {
        await using var peer = new TrackerFixture();
        peer.Connector.HasBlocks = true;
        peer.State.Source = source;
        await peer.StartAsync();
        await peer.RecordOriginAsync();

        var response = await peer.AllowCollectionsAsync(force);

        Assert.Equal(isAccepted, response.Error.Length == 0);
        await TrackerFixture.UntilAsync(() => peer.Spare.Report(0, default).Groups.Count == (isAccepted ? 0 : 1));
    }

    [Theory]
    [InlineData(true, PinsetSource.NotJoined, true, 0, true)]
    [InlineData(true, PinsetSource.Cluster, false, 0, true)]
    [InlineData(true, PinsetSource.Local, false, 0, false)]
    [InlineData(true, PinsetSource.NotJoined, false, 0, false)]
    [InlineData(true, PinsetSource.Cluster, true, 1, false)]
    [InlineData(false, PinsetSource.Cluster, true, 0, false)]
    public async Task After_a_first_start_only_an_ordered_collection_needs_no_permission(
        bool isFirstStart, PinsetSource source, bool standsAlone, int retention, bool collects)
    {
        await using var peer = new TrackerFixture(new() { MinRetention = TimeSpan.FromHours(retention) });
        peer.Connector.HasBlocks = true;
        peer.State.Source = source;
        peer.State.Peer.Epoch = Epoch;
        peer.State.Peer.IsFirstStart = isFirstStart;
        peer.State.Peer.StandsAlone = standsAlone;
        await peer.StartAsync();

        Assert.Equal(collects, await peer.MayCollectAsync(isOrdered: true));
        Assert.False(await peer.MayCollectAsync(isOrdered: false));
    }

    [Fact]
    public async Task A_first_start_counts_after_a_restart_but_not_after_the_loss_of_the_pinset()
    {
        await using var peer = new TrackerFixture();
        peer.Connector.HasBlocks = true;
        peer.State.Source = PinsetSource.NotJoined;
        peer.State.Peer.Epoch = Epoch;
        peer.State.Peer.IsFirstStart = true;
        await peer.StartAsync();
        Assert.False(await peer.MayCollectAsync(isOrdered: true));

        await peer.StopTrackerAsync();
        peer.State.Peer.IsFirstStart = false;
        peer.State.Source = PinsetSource.Cluster;
        await peer.StartTrackerAsync();
        Assert.True(await peer.MayCollectAsync(isOrdered: true));

        peer.State.Peer.Epoch = ByteString.CopyFromUtf8("another");
        Assert.False(await peer.MayCollectAsync(isOrdered: true));
    }

    [Theory]
    [InlineData(PinsetSource.NotJoined, PinsetSource.Cluster, true)]
    [InlineData(PinsetSource.Local, PinsetSource.NotJoined, false)]
    [InlineData(PinsetSource.Cluster, PinsetSource.NotJoined, false)]
    public void An_upgraded_peer_waits_if_it_had_not_met_its_cluster_by_then(PinsetSource first, PinsetSource later, bool waits)
    {
        var origin = OriginRule.Upgrade(new(7, Epoch.Memory, 1), new KnownStore(), TimeSpan.Zero, new(), DateTimeOffset.UnixEpoch)!;

        OriginRule.CompleteUpgrade(origin, first);
        OriginRule.CompleteUpgrade(origin, later);

        Assert.Equal(waits, origin.HasOldBlocks);
    }

    [Theory]
    [InlineData("marks", "epoch", "id")]
    [InlineData("marks", "", "id")]
    [InlineData("other", "epoch", null)]
    [InlineData("marks", "other", null)]
    public void An_origin_holds_for_one_store_and_one_life_of_the_pinset(string marks, string epoch, string? expected)
    {
        var origin = new StoreOrigin { IpfsId = "id", Marks = "marks", Epoch = Epoch };
        Assert.Equal(expected, OriginRule.GetKnownId(origin, marks, ByteString.CopyFromUtf8(epoch)));
    }

    [Theory]
    [InlineData(7, "id a b", false, 0, false)]
    [InlineData(7, "", false, 0, false)]
    [InlineData(7, "id a b", true, 0, true)]
    [InlineData(7, "id a b", false, 2, false)]
    [InlineData(7, "id a b", false, 4, true)]
    [InlineData(7, "id a c", false, 0, null)]
    [InlineData(0, "id a b", false, 0, null)]
    public void An_upgraded_peer_collects_only_if_it_did_before(uint sequence, string store, bool wasWithheld, int retention, bool? waits)
    {
        var options = new TrackerOptions
        {
            StoreMarks = "a b",
            WereCollectionsWithheld = wasWithheld,
            MinRetention = TimeSpan.FromHours(retention),
        };
        var position = new WatchPosition(sequence, Epoch.Memory, 1);

        var origin = OriginRule.Upgrade(position, new KnownStore(store), TimeSpan.FromHours(3), options, DateTimeOffset.UnixEpoch);

        Assert.Equal(waits, origin?.HasOldBlocks);
    }
}
