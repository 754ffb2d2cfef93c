using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Chooses the peers that receive the blocks of an upload.</summary>
internal sealed class BlockAllocator(
    IConsensus consensus, PinOperations operations, PinPlanner planner, SecondCopyPlanner secondCopies, PeersetService membership,
    Libp2p.PeerId local)
{
    /// <summary>Answers <c>BlockAllocate</c>.</summary>
    public async ValueTask<V1.BlockAllocateResponse> AllocateAsync(
        PinScope scope, V1.BlockAllocateRequest request, CancellationToken cancellationToken)
    {
        var pin = Model.Pin.WithOptions(request.Cid.ToOptionalCid(), request.Options.ToModel());
        long? remainingBytes = null;
        ClusterException? full = null;
        if (scope.Owner is { } owner)
            (pin, remainingBytes, full) = operations.Owned.PlanUpload(owner, pin);
        planner.ThrowIfRuleWouldBeLost(pin.Options, scope.Owner);
        pin = pin with { Options = planner.ConfineBase(pin.Options, scope.Owner) };
        var draining = operations.GetDraining();
        var isLocal = request.Local && !draining.Contains(local);
        var ruled = planner.CheckUpload(pin, isLocal ? local : null, request.Sharded);
        var factors = planner.GetFactors(ruled);
        var response = new V1.BlockAllocateResponse { ReplicationFactorMin = factors.Minimum };
        response.Draining = draining.Contains(local);
        response.BaseRule = planner.FindBaseRule(pin.Options)?.ToMessage();
        response.IsNameUsed = pin.Options is { Name.Length: > 0, HasDefaultName: false } && operations.IsNameUsed(scope, pin.Options.Name);
        response.Pinset = consensus.State.CreateMark();
        if (remainingBytes is { } bytes)
            response.RemainingBytes = bytes;
        if (full is not null)
            response.FullQuota = GrpcErrors.ItemOf(full, NullLogger.Instance);

        // The gateway would otherwise put the contacted peer in the place of any holder, beside one that shares its tag.
        var preferred = isLocal && planner.HasRule(ruled) ? [local] : request.Preferred.Select(IdentifierMapper.ToPeerId).ToList();
        if (preferred.Count > 0 && pin.Options.UserAllocations is not { Count: > 0 })
            pin = pin with { Options = pin.Options with { UserAllocations = preferred } };
        var excluded = request.Excluded.Select(IdentifierMapper.ToPeerId).Union(draining).ToArray();
        var size = Math.Min(request.Size, remainingBytes ?? long.MaxValue);
        foreach (var peer in planner.PlanBlocks(pin, membership.ReachablePeers, excluded, size).Except(draining))
            response.Peers.Add(peer.ToByteString());
        if (response.Peers.Count == 0 && draining.Count > 0)
        {
            const string Text = "this peer is being drained, and no other peer can store the upload. Start or add one, or cancel the drain";
            throw new ClusterException(ClusterErrorKind.ResourceExhausted, Text);
        }

        var peers = response.Peers.Select(IdentifierMapper.ToPeerId).ToList();
        response.Collecting.Add(peers.Union([local]).Where(membership.IsCollecting).Select(static peer => peer.ToByteString()));
        if (response.Collecting.Count > 0)
            response.Ready.Add(peers.Where(membership.IsReady).Select(static peer => peer.ToByteString()));
        response.SecondCopy = await secondCopies.PlanAsync(factors, scope.Owner is not null, peers, cancellationToken);
        return response;
    }
}
