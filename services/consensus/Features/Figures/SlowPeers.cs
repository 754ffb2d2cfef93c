using System.Collections.Concurrent;
using Libp2p;

namespace Cluster.Consensus.Figures;

/// <summary>Tells a peer that is briefly too busy to answer from one that has fallen silent. Thread-safe.</summary>
internal sealed class SlowPeers(TimeProvider timeProvider)
{
    /// <summary>The time from the first missed answer after which a peer counts as unreachable.</summary>
    public static readonly TimeSpan SilenceDelay = TimeSpan.FromSeconds(4);

    private readonly ConcurrentDictionary<PeerId, long> _slowSince = new();

    /// <summary>Notes whether a request has timed out, and returns whether that is still excused.</summary>
    public bool IsExcused(PeerId peer, bool hasTimedOut)
    {
        if (hasTimedOut)
            return timeProvider.GetElapsedTime(_slowSince.GetOrAdd(peer, timeProvider.GetTimestamp())) < SilenceDelay;
        _slowSince.TryRemove(peer, out _);
        return false;
    }
}
