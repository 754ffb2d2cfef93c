using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Collects the facts for the <see cref="MajorityRule"/>. Thread-safe.</summary>
public sealed class MajorityCheck(IConsensus consensus, KnownMembers knownMembers, IDetourSource detours)
{
    /// <summary>Returns the reason why the peers must keep running; null if a majority stays, or in CRDT mode.</summary>
    public async Task<string?> FindObstacleAsync(CensusSummary census, PeerId[] away, CancellationToken cancellationToken)
    {
        if (!consensus.HasExplicitPeerset)
            return null;
        var quorum = await knownMembers.GetQuorumAsync(cancellationToken);
        return MajorityRule.FindObstacle(quorum, census, away)
            ?? MajorityRule.FindSeparation(quorum, census, away, await detours.ReadDetoursAsync(cancellationToken));
    }
}
