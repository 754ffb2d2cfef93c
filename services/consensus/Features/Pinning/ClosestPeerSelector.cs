using Cluster.Consensus.Allocation;
using Cluster.Consensus.Replication;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>Determines which peer acts on a CID when all could: the closest one.</summary>
public sealed class ClosestPeerSelector(PeerId self, IConsensus consensus)
{
    /// <summary>Returns a function that says whether this peer acts on a CID, given the current members.</summary>
    public async ValueTask<Func<Cid, bool>> DetermineClosestAsync(CancellationToken cancellationToken)
    {
        var members = await consensus.PeersAsync(cancellationToken);
        var rivals = members.Where(p => p != self && consensus.IsTrusted(p)).ToArray();
        if (rivals.Length == 0)
            return static _ => true;
        var distance = new DistanceChecker(self, rivals);
        return cid => distance.IsClosest(cid);
    }
}
