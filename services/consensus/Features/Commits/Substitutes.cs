using Cluster.Consensus.Copies;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Commits;

/// <summary>Finds other holders for an upload whose own have failed. They fetch the content from those that have it. Thread-safe.</summary>
internal sealed class Substitutes(
    IConsensus consensus, UploadRouter router, PeerReach reach, IPinAllocator allocator, Reallocator reallocator)
{
    /// <summary>Puts substitutes into the allocations of pins that are not committed yet. Returns false if there are too few.</summary>
    public async Task<bool> TryAllocateAsync(
        PinScope scope, IReadOnlyList<V1.Pin> pins, V1.Delivery delivery, CopyPromise promise, CancellationToken cancellationToken)
    {
        await reach.ProbeAsync(pins[0].Cid.ToCid(), cancellationToken);
        foreach (var pin in pins)
        {
            // A peer that was dropped is needed after all. The substitutes must fit those that stay, by region and by the placement rule.
            var request = new V1.BlockAllocateRequest { Cid = pin.Cid, Options = pin.Options, Excluded = { delivery.Failed } };
            request.Preferred.Add(delivery.Route.Peers.Except(delivery.Failed));
            V1.BlockAllocateResponse allocation;
            try
            {
                allocation = await router.AllocateAsync(scope, request, cancellationToken);
            }
            catch (ClusterException error) when (error.Kind == ClusterErrorKind.ResourceExhausted)
            {
                return false;
            }

            var candidates = allocation.Peers.OrderByDescending(peer => reach.Includes(peer.ToPeerId()));
            if (promise.Substitute(delivery.Route.Peers, delivery.Failed, candidates) is not { } holders)
                return false;
            pin.Allocations.Clear();
            pin.Allocations.Add(holders);
        }

        return true;
    }

    /// <summary>Returns the substitution for one wait. It never chooses a peer that has failed before, so it comes to an end.</summary>
    public HolderSubstitution Begin(Cid root, IEnumerable<PeerId> failedDestinations)
    {
        var excluded = failedDestinations.ToHashSet();
        return (failed, cancellationToken) =>
        {
            excluded.UnionWith(failed);
            return TryReallocateAsync(root, excluded, cancellationToken);
        };
    }

    /// <summary>The failed holders leave as in a move, so a copy that they have after all stays until the others are confirmed.</summary>
    private async Task<bool> TryReallocateAsync(Cid root, HashSet<PeerId> excluded, CancellationToken cancellationToken)
    {
        await reach.ProbeAsync(root, cancellationToken);
        if (consensus.State.Find(root) is not { IsOnAllPeers: false, HasUserAllocations: false, Allocations: { } holders } pin)
            return false;
        IReadOnlyList<PeerId> staying;
        try
        {
            staying = reach.Prefer(pin.Options.Replication.Minimum, named: [], far => allocator.Allocate(pin, pin, [.. excluded, .. far]));
        }
        catch (ClusterException error) when (error.Cause is ErrorCause.NotEnoughPeers or ErrorCause.PlacementRule)
        {
            return false;
        }

        if (staying.All(holders.Contains))
            return false;
        var write = new Reallocation(pin, [.. holders.Union(staying)])
        {
            LeavingPeers = [.. holders.Except(staying)],
            ReplacedPeers = pin.ReplacedPeers,
        };
        await reallocator.CommitAsync([write], cancellationToken);

        // Another write may have come first, such as a repair. Its holders are as good.
        await consensus.SynchronizeAsync(cancellationToken);
        return consensus.State.Find(root)?.Allocations?.Except(holders).Any() == true;
    }
}
