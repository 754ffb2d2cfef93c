using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Writes the operators' jobs, such as a drain, into the replicated pinset. Thread-safe.</summary>
public sealed class ClusterJobWriter(IConsensus consensus, PinOperations operations, TimeProvider timeProvider)
{
    /// <summary>Sets or renews a job, for a time or until it is removed.</summary>
    public ValueTask SetAsync(ClusterJobType type, PeerId peer, TimeSpan? duration, CancellationToken cancellationToken)
    {
        var now = timeProvider.GetUtcNow();
        var pin = new ClusterJob(type, peer) { Since = now, Until = now + duration }.ToPin();
        return operations.WriteAsync(PinScope.Background, pin.Cid, [StateOperation.Put(pin)], cancellationToken);
    }

    /// <summary>Removes a job if it exists.</summary>
    public async Task RemoveAsync(ClusterJobType type, PeerId peer, CancellationToken cancellationToken)
    {
        if (consensus.State.Jobs.All.FirstOrDefault(job => job.Type == type && job.Peer == peer) is { Cid: var cid })
            await operations.WriteAsync(PinScope.Background, cid, [StateOperation.Remove(cid)], cancellationToken);
    }
}
