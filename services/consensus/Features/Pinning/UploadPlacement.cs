using Cluster.Consensus.Allocation;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Turns a repeated upload into a move. Its receivers stay, because people upload content again when its holders are dead or damaged.
/// Earlier holders beyond the maximum leave once the others have confirmed their copies. Thread-safe.
/// </summary>
public sealed class UploadPlacement(IPinAllocator allocator) : IUploadPlacement
{
    /// <inheritdoc/>
    public Pin Include(Pin planned, Pin? existing, IReadOnlyList<PeerId> receivers)
    {
        if (planned.IsOnAllPeers)
            return planned;
        var (allocated, maximum) = (planned.Allocations ?? [], planned.Options.Replication.Maximum);
        PeerId[] holders = [.. allocated.Except(planned.LeavingPeers)];
        if (holders.Length <= maximum && receivers.All(holders.Contains))
            return planned;

        // An upload does not overrule the peers that an administrator has chosen. Its receivers then leave when those confirm.
        var preferred = planned.HasUserAllocations ? [.. holders.Take(maximum)] : receivers;
        var metrics = allocator.GetMetrics();

        // The CID of an upload is known only at its end, so its blocks may have gone to peers that the rule of that CID does not admit.
        var admitted = allocator.GetRule(planned).Extend(holders, receivers);
        var staying = Allocator.Keep([.. admitted.OrderByDescending(metrics.Has)], maximum, metrics, preferred.Contains);
        PeerId[] allocations = [.. allocated.Where(peer => staying.Contains(peer) || MayHaveCopy(peer)).Union(receivers)];
        return planned with { Allocations = allocations, LeavingPeers = [.. allocations.Except(staying)] };

        bool MayHaveCopy(PeerId peer) => existing?.IsRemoteFor(peer) == false;
    }
}
