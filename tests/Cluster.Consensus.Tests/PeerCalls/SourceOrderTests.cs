using Cluster.Consensus.PeerCalls;
using Libp2p;

namespace Cluster.Consensus.Tests.PeerCalls;

public sealed class SourceOrderTests
{
    /// <summary>The round trips in milliseconds. The peer 0 is the local one, and the peer 6 has no connection.</summary>
    private static readonly int?[] RoundTrips = [null, 1, 12, 150, 170, 300, null];

    [Theory]
    [InlineData("6543210", "0214356")]
    [InlineData("6123450", "0123456")]
    public void Near_peers_come_first_and_equally_near_ones_keep_their_order(string given, string expected) =>
        Assert.Equal(Parse(expected), Parse(given).NearestFirst(new DistantPeers(), static _ => 0));

    [Fact]
    public void A_distant_holder_comes_before_a_near_peer_of_a_later_rank() =>
        Assert.Equal(Parse("501"), Parse("015").NearestFirst(new DistantPeers(), static peer => peer != TestPeer.Id(5)));

    private static PeerId[] Parse(string digits) => [.. digits.Select(static digit => TestPeer.Id(digit - '0'))];

    private sealed class DistantPeers : FakePeerCalls
    {
        public override TimeSpan? GetRoundTrip(PeerId peer) =>
            RoundTrips[Array.IndexOf(Parse("0123456"), peer)] is { } milliseconds ? TimeSpan.FromMilliseconds(milliseconds) : null;
    }
}
