using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Services;
using Cluster.Tracker.Tests.Operations;

namespace Cluster.Tracker.Tests.Service;

public sealed class LackOfSpaceTests
{
    [Theory]
    [InlineData(true, "any text")]
    [InlineData(false, "no space left on device")]
    public async Task A_failed_copy_reports_a_lack_of_space_by_its_cause_and_not_by_its_text(bool isFull, string error)
    {
        await using var fixture = await TrackerFixture.OpenInStillTimeAsync();
        var cid = OperationTrackerFixture.CidOf(1);
        (fixture.Connector.IsFull, fixture.Connector.Failing[cid]) = (isFull, error);
        fixture.State.Put(FakeState.PinOf(cid));
        await fixture.UntilAsync(cid, TrackerStatus.PinError);

        var copy = CopyReportMapper.ToMessage(fixture.Tracker.View(cid).Pin!, TimeSpan.Zero, default)!;

        Assert.Equal((true, isFull), (copy.HasLacksSpace, copy.LacksSpace));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_collection_spares_the_blocks_of_a_pin_without_room_only_if_it_had_a_copy(bool hadCopy)
    {
        var peer = new OperationTrackerFixture();
        if (hadCopy)
        {
            peer.Track(1);
            peer.Complete(1);
        }

        // The IPFS daemon loses its list of pins, and a user pins the content again before the tracker has noticed.
        peer.Pass(TimeSpan.FromMinutes(1));
        peer.Track(1, created: peer.Now);
        peer.Fail(1, "full", RequestFailureKind.NoSpace);
        Assert.Equal(hadCopy, KeptRootApiService.KeepsBlocks(peer.View(1).Pin!));

        peer.Track(1, here: false, created: peer.Now);
        Assert.Equal(hadCopy, peer.View(1).Pin!.MayBeLost);
    }
}
