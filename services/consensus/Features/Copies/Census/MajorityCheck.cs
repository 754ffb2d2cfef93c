using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Collects the facts for the <see cref="MajorityRule"/>. Thread-safe.</summary>
public sealed class MajorityCheck(IConsensus consensus, KnownMembers knownMembers, IDetourSource detours, TimeProvider timeProvider)
{
    /// <summary>Returns the reason why the peers must keep running; null if a majority stays, or in CRDT mode.</summary>
    public async Task<ClusterException?> FindObstacleAsync(CensusSummary census, PeerId[] stopping, CancellationToken cancellationToken)
    {
        if (!consensus.HasExplicitPeerset)
            return null;
        var quorum = await knownMembers.GetQuorumAsync(cancellationToken);
        PeerId[] inMaintenance = [.. consensus.State.Jobs.GetPeers(ClusterJobType.Maintenance, timeProvider.GetUtcNow())];
        PeerId[] away = [.. stopping, .. inMaintenance];
        return MajorityRule.FindObstacle(quorum, census, stopping, inMaintenance)
            ?? MajorityRule.FindSeparation(quorum, census, away, await detours.ReadDetoursAsync(cancellationToken));
    }
}
