using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Chooses the peers that receive the blocks of an upload.</summary>
internal sealed class BlockAllocator(
    IConsensus consensus, PinOperations operations, PinPlanner planner, PeersetService membership, Libp2p.PeerId local)
{
    /// <summary>Answers <c>BlockAllocate</c>.</summary>
    public V1.BlockAllocateResponse Allocate(PinScope scope, V1.BlockAllocateRequest request)
    {
        var pin = Model.Pin.WithOptions(request.Cid.ToOptionalCid(), request.Options.ToModel());
        long? remainingBytes = null;
        if (scope.Owner is { } owner)
            (pin, remainingBytes) = operations.Owned.PlanUpload(owner, pin);
        pin = pin with { Options = planner.ConfineBase(pin.Options, scope.Owner) };
        var ruled = planner.CheckUpload(pin, request.Local ? local : null, request.Sharded);
        var response = new V1.BlockAllocateResponse { ReplicationFactorMin = planner.GetMinCopies(ruled) };
        response.Pinset = consensus.State.CreateMark();
        if (remainingBytes is { } bytes)
            response.RemainingBytes = bytes;

        // The gateway would otherwise put the contacted peer in the place of any holder, beside one that shares its tag.
        var preferred = request.Local && planner.HasRule(ruled) ? [local] : request.Preferred.Select(IdentifierMapper.ToPeerId).ToList();
        if (preferred.Count > 0 && pin.Options.UserAllocations is not { Count: > 0 })
            pin = pin with { Options = pin.Options with { UserAllocations = preferred } };
        var excluded = request.Excluded.Select(IdentifierMapper.ToPeerId).ToArray();
        var size = Math.Min(request.Size, remainingBytes ?? long.MaxValue);
        foreach (var peer in planner.PlanBlocks(pin, membership.ReachablePeers, excluded, size))
            response.Peers.Add(peer.ToByteString());
        return response;
    }
}
