using Cluster.Consensus.Census;
using Libp2p;

namespace Cluster.Consensus.Users;

/// <summary>
/// The peers that the audit of fetches has failed to reach. A call to a machine that is off takes seconds to fail, and a fetch would run
/// far past its quota if every pass waited for that. Not thread-safe.
/// </summary>
internal sealed class SilentPeers(TimeProvider timeProvider)
{
    /// <summary>A peer that sends pings is asked again at once. This limit is for one whose pings do not arrive.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(5);

    private Dictionary<PeerId, long> _foundAt = [];

    /// <summary>Returns the query, changed so that it does not wait for these peers.</summary>
    public CensusQuery Skip(CensusQuery query)
    {
        _foundAt = _foundAt.Where(peer => timeProvider.GetElapsedTime(peer.Value) < MaxAge).ToDictionary();
        return query with { SilentUnlessPinging = _foundAt.Keys };
    }

    /// <summary>Takes the result of a census, and returns whether a further peer was silent in it.</summary>
    public bool Update(CensusSummary summary)
    {
        var (earlier, now) = (_foundAt, timeProvider.GetTimestamp());
        _foundAt = summary.Peers.Where(static peer => peer.Presence == PeerPresence.Unreachable)
            .ToDictionary(static peer => peer.Peer, peer => earlier.GetValueOrDefault(peer.Peer, now));
        return _foundAt.Keys.Except(earlier.Keys).Any();
    }
}
