using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>Compares the local clock with those of a majority of the known members, by their pings. Thread-safe.</summary>
public sealed class MajorityClock(
    PeerId localPeer, IConsensus consensus, KnownMembers known, MetricCache metrics, Func<TimeSpan> getClockLead, TimeProvider timeProvider)
    : IExpiryClock
{
    /// <inheritdoc/>
    public async Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken)
    {
        var quorum = await known.GetQuorumAsync(cancellationToken);
        if (!quorum.IsReachedBy(metrics.Latest("ping").Select(ping => ping.Peer).Append(localPeer)))
            return null;

        // Another peer may have extended a pin while this one was away.
        await consensus.CaughtUpAsync(cancellationToken);
        await consensus.SynchronizeAsync(cancellationToken);
        return GoTime.Now(timeProvider).Add(GoDuration.FromTimeSpan(-getClockLead()));
    }
}
