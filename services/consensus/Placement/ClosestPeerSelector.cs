using Cluster.Consensus.Allocation;
using Cluster.Consensus.Replication;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Determines which peer acts on a CID when all could: the closest one.</summary>
public sealed class ClosestPeerSelector(PeerId self, IConsensus consensus)
{
    /// <summary>Returns a function that says whether this peer reallocates a CID: the leader in Raft mode, otherwise the closest.</summary>
    /// <exception cref="ClusterException">There is no leader.</exception>
    public async ValueTask<Func<Cid, bool>> DetermineAsync(PeerId excluded, CancellationToken cancellationToken)
    {
        // This also awaits the election if the departed peer was the leader.
        if (!await consensus.SynchronizeAsync(cancellationToken))
            return await DetermineClosestAsync(excluded, cancellationToken);
        var leads = consensus.Leader == self;
        return _ => leads;
    }

    /// <summary>Returns a function that says whether this peer acts on a CID, given the current members.</summary>
    /// <param name="excluded">A departed peer that does not count.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async ValueTask<Func<Cid, bool>> DetermineClosestAsync(PeerId excluded, CancellationToken cancellationToken)
    {
        var members = await consensus.PeersAsync(cancellationToken);
        var rivals = members.Where(p => p != self && p != excluded && consensus.IsTrusted(p)).ToArray();
        if (rivals.Length == 0)
            return static _ => true;
        var distance = new DistanceChecker(self, rivals);
        return cid => distance.IsClosest(cid);
    }
}
