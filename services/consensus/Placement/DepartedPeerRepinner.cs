using Cluster.Consensus.Replication;
using Cluster.Pinset;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Repins from peers that are no longer members. Alerts cover only peers that fail while this one is running, and only if there
/// was room for their pins at that time; v1.1.6 leaves the others where they are. A peer must be missing in two checks,
/// one state sync interval apart, so that starting peers keep their pins.
/// </summary>
public sealed class DepartedPeerRepinner(IConsensus consensus, JobRunner jobs, ClusterOptions settings)
{
    private HashSet<PeerId> _seen = [];

    /// <summary>Runs one check and repins where this peer is responsible; returns the number of pins.</summary>
    public async Task<long> RunOnceAsync(CancellationToken cancellationToken)
    {
        if (settings.DisableRepinning || settings.FollowerMode)
            return 0;
        var gone = new HashSet<PeerId>();
        using (var snapshot = consensus.State.CreateSnapshot())
            gone.UnionWith(snapshot.GetAllocatedPeers());
        gone.ExceptWith(await consensus.PeersAsync(cancellationToken));
        var before = _seen;
        _seen = gone;
        var repinned = 0L;
        foreach (var peer in gone.Where(before.Contains).Order())
            repinned += (await jobs.RunAsync(new JobKey(JobKind.Failover, peer), cancellationToken)).Changed;
        return repinned;
    }
}
