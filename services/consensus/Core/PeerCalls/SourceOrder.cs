using Libp2p;

namespace Cluster.Consensus.PeerCalls;

/// <summary>Orders the peers from which content can be read by their distance. Does no I/O.</summary>
public static class SourceOrder
{
    /// <summary>A peer is as near as another one if its round trip is at most this many times as long, plus the margin.</summary>
    private const double Tolerance = 1.5;

    /// <summary>A busy machine adds as much to a measurement, which must not send all reads to one peer of a local network.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// Sorts peers by a rank, and those of one rank by their distance: the local peer first, and unmeasured ones last. Peers that are
    /// equally near keep their order, so a caller spreads its reads over them by shuffling first.
    /// </summary>
    public static IEnumerable<PeerId> NearestFirst<TRank>(this IEnumerable<PeerId> peers, IPeerCalls calls, Func<PeerId, TRank> getRank) =>
        peers.GroupBy(peer => (Rank: getRank(peer), IsRemote: peer != calls.LocalPeer)).OrderBy(static group => group.Key)
            .SelectMany(group => SortByRoundTrip(group, calls));

    private static IEnumerable<PeerId> SortByRoundTrip(IEnumerable<PeerId> peers, IPeerCalls calls)
    {
        var left = peers.Select(peer => (Peer: peer, RoundTrip: calls.GetRoundTrip(peer))).ToList();
        while (left.Min(static each => each.RoundTrip) is { } nearest)
        {
            var limit = (nearest * Tolerance) + Margin;
            foreach (var (peer, _) in left.Where(each => each.RoundTrip <= limit))
                yield return peer;
            left.RemoveAll(each => each.RoundTrip <= limit);
        }

        foreach (var (peer, _) in left)
            yield return peer;
    }
}
