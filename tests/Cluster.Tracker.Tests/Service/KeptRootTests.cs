using Ipld;

namespace Cluster.Tracker.Tests.Service;

public sealed class KeptRootTests
{
    [Fact]
    public async Task A_collection_spares_the_blocks_of_a_fetch_that_a_direct_pin_has_interrupted()
    {
        await using var peer = await TrackerFixture.OpenAsync();
        await peer.RecordOriginAsync();
        var root = Cid.CreateV1(Multicodec.DagPb, Operations.OperationTrackerFixture.CidOf(1).Multihash);
        peer.Connector.Hanging[root] = true;
        peer.State.Put(FakeState.PinOf(root));
        await TrackerFixture.UntilAsync(() => !peer.Connector.PinRequests.IsEmpty);

        peer.State.Put(FakeState.PinOf(root, depth: 0));
        await TrackerFixture.UntilAsync(() => peer.Connector.PinRequests.Any(request => request.MaxDepth == 0));

        Assert.Equal([root], peer.Connector.CancelledPins);
        Assert.Equal([root], await peer.ListKeptRootsAsync());
    }
}
