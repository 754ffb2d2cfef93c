using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Commits;

/// <summary>Chooses the holders of an upload, and the peers that receive its blocks. Thread-safe.</summary>
internal sealed class UploadRouter(
    IConsensus consensus, PinOperations operations, PinPlanner planner, SecondCopyPlanner secondCopies, PeersetService membership,
    PeerReach reach, LocalPeer self, ClusterOptions options)
{
    /// <summary>Answers <c>BlockAllocate</c>.</summary>
    public async ValueTask<V1.BlockAllocateResponse> AllocateAsync(
        PinScope scope, V1.BlockAllocateRequest request, CancellationToken cancellationToken)
    {
        var pin = Model.Pin.WithOptions(request.Cid.ToOptionalCid(), request.Options.ToModel());
        var local = self.Id;
        var named = pin.Options.UserAllocations ?? [];

        // The contacted peer becomes a holder, so the rule must admit it.
        if (request.Local && named.Count == 0 && Model.PlacementKeys.AreIn(pin.Options.Metadata))
            pin = pin with { Options = pin.Options with { UserAllocations = [local] } };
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
        var response = new V1.BlockAllocateResponse { ReplicationFactorMin = factors.Minimum, HasRule = planner.HasRule(ruled) };
        response.Draining = draining.Contains(local);
        response.BaseRule = planner.FindBaseRule(pin.Options)?.ToMessage();
        response.IsNameUsed = pin.Options is { Name.Length: > 0, HasDefaultName: false } && operations.IsNameUsed(scope, pin.Options.Name);
        if (scope.Owner is { } payer)
            response.SharedVersion = FindSharedVersion(payer, pin.Options).ToByteString();
        response.Pinset = consensus.State.CreateMark();
        if (remainingBytes is { } bytes)
            response.RemainingBytes = bytes;
        if (full is not null)
            response.FullQuota = GrpcErrors.ItemOf(full, NullLogger.Instance);

        // The contacted peer would otherwise take the place of any holder, beside one that shares its tag.
        var preferred = isLocal && response.HasRule ? [local] : request.Preferred.Select(IdentifierMapper.ToPeerId).ToList();
        if (preferred.Count > 0 && pin.Options.UserAllocations is not { Count: > 0 })
            pin = pin with { Options = pin.Options with { UserAllocations = preferred } };
        var excluded = request.Excluded.Select(IdentifierMapper.ToPeerId).Union(draining).ToArray();
        var size = Math.Min(request.Size, remainingBytes ?? long.MaxValue);
        var required = isLocal || factors.IsAllPeers ? 0 : options.Replicas.AddRequiresMinimum ? factors.Minimum : 1;
        var peers = reach.Prefer(required, named, far => planner.PlanBlocks(pin, membership.ReachablePeers, [.. excluded, .. far], size))
            .Except(draining).ToList();
        if (peers.Count == 0 && draining.Count > 0)
        {
            const string Text = "this peer is being drained, and no other peer can store the upload. Start or add one, or cancel the drain";
            throw new ClusterException(ClusterErrorKind.ResourceExhausted, Text);
        }

        response.SecondCopy = await secondCopies.PlanAsync(factors, scope.Owner is not null, peers, cancellationToken);
        Route(request, response, peers);
        return response;
    }

    /// <summary>Sets the routes and the holders of a response, from the peers that the allocator has chosen.</summary>
    private void Route(V1.BlockAllocateRequest request, V1.BlockAllocateResponse response, List<PeerId> holders)
    {
        // A peer that is being drained must not have the only copy.
        var isLocal = request.Local && (request.NoPin || !response.Draining);
        var minimum = response.ReplicationFactorMin;
        var promise = CopyPromise.Create(minimum, isLocal, isWhole: true, options.Replicas.AddRequiresMinimum, response.SecondCopy);
        List<PeerId> collecting = [.. holders.Union([self.Id]).Where(membership.IsCollecting)];
        var detour = new CollectionDetour(collecting, collecting.Count > 0 ? holders.FindAll(membership.IsReady) : []);
        List<PeerId> destinations = isLocal ? [self.Id] : [.. holders];

        // Without a pin, a peer that was asked for would never get the blocks.
        if (!request.NoPin || (!isLocal && minimum < 0))
            destinations = detour.Choose(destinations, promise.Required);

        // With local=true the contacted peer replaces the last allocated one, unless the user chose the peers.
        if (isLocal && destinations[0] == self.Id && holders.Count > 0 && !holders.Contains(self.Id)
            && request.Options is not { UserAllocations.Count: > 0 })
        {
            holders[^1] = self.Id;
        }

        response.Peers.Add(holders.Select(static peer => peer.ToByteString()));

        // Without a pin, no peer would fetch what it has missed.
        response.Route = ToRoute(request.NoPin ? new(destinations.Count, CanWait: false) : promise, destinations);
        if (!request.Sharded)
            return;

        // The list of shards is pinned on all peers, so it goes to others only for a second copy, or past a drain or a collection.
        var needsOthers = response.Draining || promise.Candidates is not null;
        response.ListRoute = ToRoute(promise with { IsLocal = true }, detour.Choose(needsOthers ? holders : [self.Id], required: 1));

        V1.BlockRoute ToRoute(CopyPromise awaited, List<PeerId> peers) =>
            awaited.ToRoute(peers.Select(static peer => peer.ToByteString()), minimum, response.SecondCopy);
    }

    /// <summary>Returns the base of a user's upload, or else the head of the folder with its name; undefined if neither.</summary>
    private Ipld.Cid FindSharedVersion(string owner, Model.PinOptions confined) => confined.Base.IsDefined || confined.HasDefaultName
        ? confined.Base
        : consensus.State.Folders.Current.Find(new(owner, confined.Name))?.Heads[0].Cid ?? default;
}
