using Cluster.Contracts.V1;
using Cluster.Model.PinningService;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Service;

public sealed class ScrubProgressTests
{
    [Fact]
    public async Task A_damaged_piece_of_an_upload_is_not_reported_as_a_damaged_copy()
    {
        await using var peer = await TrackerFixture.OpenInStillTimeAsync();
        await Eventually.HoldsAsync(
            async () => (await peer.ReportCopiesAsync()).Header.Presence == PeerPresence.Present, "the IPFS daemon's life has begun");
        var piece = FakeState.PinOf(CidOf(1));
        piece.Options.Metadata.Add(UploadPiece.Key, "1");
        piece.Options.Metadata.Add(RequestedContent.Key, CidOf(1).ToString());
        peer.State.Put(piece, FakeState.PinOf(CidOf(2)));
        foreach (var cid in new[] { CidOf(1), CidOf(2) })
        {
            await peer.UntilAsync(cid, TrackerStatus.Pinned);
            Assert.True(peer.Tracker.ReportVerified(
                peer.Tracker.BeginHash(peer.Tracker.View(cid).Pin!), new(peer.Time.GetUtcNow(), "a block is missing"), bytes: 0));
        }

        Assert.Equal(1UL, peer.Tracker.GetScrubProgress().Damaged);
    }
}
