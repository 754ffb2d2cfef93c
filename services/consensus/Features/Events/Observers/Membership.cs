using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Events;

/// <summary>Tells the peers that have left the cluster from those that are only away. Thread-safe.</summary>
internal sealed class Membership(IConsensus consensus, KnownMembers known)
{
    /// <summary>Returns the members, whether or not they are running.</summary>
    public async ValueTask<IReadOnlyCollection<PeerId>> ListAsync(CancellationToken cancellationToken) =>
        [.. (await known.GetQuorumAsync(cancellationToken)).Members];

    /// <summary>
    /// Returns whether a peer has left. In CRDT mode a peer leaves by stopping after its drain. If it stops before its content is
    /// elsewhere, that is an outage.
    /// </summary>
    public bool HasLeft(PeerId peer, IReadOnlyCollection<PeerId> members)
    {
        if (members.Contains(peer))
            return false;
        if (consensus.HasExplicitPeerset)
            return true;
        using var snapshot = consensus.State.CreateSnapshot();
        using var allocated = snapshot.AllocatedTo(peer);
        var drain = new ObservedJob(ObservedJob.Drain, peer).ReadPhase(consensus.State.Database);
        return drain is null or JobPhase.Ended && !allocated.MoveNext();
    }
}
