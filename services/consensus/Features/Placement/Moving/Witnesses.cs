using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Asks other peers whether they still reach the holders whose pings the coordinator misses. If a link between two regions breaks, gossip
/// finds the way through a third one only when the dead connections have timed out, and the pings expire before that. Not thread-safe.
/// </summary>
public sealed class Witnesses(
    PeerId localPeer, IConsensus consensus, PlacementReader placement, IMovePeers peers, TimeProvider timeProvider)
{
    private const int MaxWitnesses = 8;

    private static readonly TimeSpan AnswerTtl = TimeSpan.FromSeconds(2);

    private HashSet<PeerId> _asked = [];
    private HashSet<PeerId> _reached = [];
    private long _answeredAt;

    /// <summary>Returns those of the missing peers that a trusted peer still reaches.</summary>
    /// <param name="missing">The holders without a valid ping.</param>
    /// <param name="view">Tells the regions of the witnesses.</param>
    /// <param name="precedesWrite">Whether the answer must be recent. Otherwise a peer that was not reached counts as dead.</param>
    /// <param name="cancellationToken">Cancels the calls.</param>
    public async Task<PeerId[]> FindReachedAsync(
        PeerId[] missing, PlacementView view, bool precedesWrite, CancellationToken cancellationToken)
    {
        _asked.IntersectWith(missing);
        _reached.IntersectWith(missing);
        var isOutdated = (precedesWrite || _reached.Count > 0) && timeProvider.GetElapsedTime(_answeredAt) >= AnswerTtl;
        if (missing.Length > 0 && (isOutdated || !_asked.SetEquals(missing)))
        {
            var answers = await Task.WhenAll(Choose(view).Select(witness => peers.FindReachedAsync(witness, missing, cancellationToken)));
            _asked = [.. missing];
            _reached = [.. answers.SelectMany(static answer => answer)];
            _answeredAt = timeProvider.GetTimestamp();
        }

        return Array.FindAll(missing, _reached.Contains);
    }

    /// <summary>Takes a peer of each region in turn, because the peers of one region share their links.</summary>
    private IEnumerable<PeerId> Choose(PlacementView view) => placement.GetLivePeers()
        .Where(peer => peer != localPeer && consensus.IsTrusted(peer) && !view.OlderPeers.Contains(peer)).Order()
        .GroupBy(view.Metrics.GetRegion).SelectMany(static region => region.Index()).OrderBy(static each => each.Index)
        .Select(static each => each.Item).Take(MaxWitnesses);
}
