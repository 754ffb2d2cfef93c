using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>Decides whether an upload is promised a second copy beyond its minimum, and whose copies count for that. Thread-safe.</summary>
public sealed class SecondCopyPlanner(
    IConsensus consensus, KnownMembers known, MetricCache metrics, LocalPeer local, ClusterOptions options, TimeProvider timeProvider)
{
    private readonly TrustPolicy _trust = new(consensus, options);

    /// <summary>Returns the promise; null if there is none, as in a cluster of one peer.</summary>
    /// <param name="factors">The factors that the pin gets.</param>
    /// <param name="isOfUser">Whether a user uploads, for whom a limit on copies turns the factor -1 into a range from 1.</param>
    /// <param name="destinations">The peers that get the blocks.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async ValueTask<V1.SecondCopy?> PlanAsync(
        ReplicationFactors factors, bool isOfUser, IEnumerable<PeerId> destinations, CancellationToken cancellationToken)
    {
        if (!factors.IsAllPeers && !(isOfUser && factors is { Minimum: 1, Maximum: > 1 }))
            return null;

        // Of the peers that share an IPFS daemon, the local one is the fastest.
        var candidates = destinations.Where(_trust.CountsCopiesOf).OrderBy(peer => peer != local.Id).DistinctBy(GetStore).ToList();
        if (candidates.Count < SecondCopies.Promised && !await HasSeveralMembersAsync(cancellationToken))
            return null;
        return new() { Candidates = { candidates.Select(static peer => peer.ToByteString()) } };
    }

    private string GetStore(PeerId peer) => metrics.PingOf(peer).IpfsId is { Length: > 0 } daemon ? daemon : $"peer {peer}";

    /// <summary>A member that is down counts, because its absence is what the sender has to learn of.</summary>
    private async ValueTask<bool> HasSeveralMembersAsync(CancellationToken cancellationToken) =>
        (await known.GetQuorumAsync(cancellationToken)).Members.Except(consensus.State.Jobs.GetDraining(timeProvider))
            .Count(peer => !metrics.IsVolunteer(peer)) > 1;
}
