using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Chooses the peers that receive the blocks of an upload.</summary>
internal sealed class BlockAllocator(IConsensus consensus, PinOperations operations, PinPlanner planner, PeersetService membership)
{
    /// <summary>Answers <c>BlockAllocate</c>.</summary>
    public V1.BlockAllocateResponse Allocate(PinScope scope, V1.BlockAllocateRequest request)
    {
        var pin = Model.Pin.WithOptions(request.Cid.ToOptionalCid(), request.Options.ToModel());
        long? remainingBytes = null;
        if (scope.Owner is { } owner)
            (pin, remainingBytes) = operations.Owned.PlanUpload(owner, pin);
        planner.ThrowIfRuleIsInvalid(pin);
        var response = new V1.BlockAllocateResponse { ReplicationFactorMin = planner.GetMinCopies(pin) };
        response.Pinset = consensus.State.CreateMark();
        if (remainingBytes is { } bytes)
            response.RemainingBytes = bytes;
        if (request.Preferred.Count > 0 && pin.Options.UserAllocations is not { Count: > 0 })
            pin = pin with { Options = pin.Options with { UserAllocations = [.. request.Preferred.Select(IdentifierMapper.ToPeerId)] } };
        var excluded = request.Excluded.Select(IdentifierMapper.ToPeerId).ToArray();
        var size = Math.Min(request.Size, remainingBytes ?? long.MaxValue);
        foreach (var peer in planner.PlanBlocks(pin, membership.ReachablePeers, excluded, size))
            response.Peers.Add(peer.ToByteString());
        return response;
    }
}
