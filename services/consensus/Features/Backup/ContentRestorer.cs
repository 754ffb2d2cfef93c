using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Clocks;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Google.Protobuf;
using Libp2p;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Backup;

/// <summary>
/// Restores saved pins in two steps. The plan chooses the peers to which the gateway sends the blocks, and the commit then writes the
/// claims. Each step decides from the pinset as it is, so both can be repeated. Thread-safe.
/// </summary>
internal sealed class ContentRestorer(
    IConsensus consensus,
    PinOperations pins,
    PinPlanner planner,
    IPinAllocator allocator,
    PlacementReader placement,
    PeerDescriber describer,
    PeersetService peerset,
    ICopyCensus census,
    IClusterDagReader dags,
    ClockGuard clock,
    TimeProvider timeProvider)
{
    public async Task<V1.PlanRestoreResponse> PlanAsync(V1.PlanRestoreRequest request, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var options = RestoreInput.Check(request.Options);
        await consensus.SynchronizeAsync(cancellationToken);
        var missing = request.Items.Select(item => DecideOrFail(item.Lines, options)).ToList();
        var unchanged = missing.Where(static each => each is { IsWanted: true, IsEmpty: true }).Select(static each => each.Pin.Cid);
        var counted = await census.CountAsync(unchanged, cancellationToken);
        var response = new V1.PlanRestoreResponse { Pinset = consensus.State.CreateMark() };
        foreach (var (claims, item) in missing.Zip(request.Items))
        {
            var isStored = claims.Pin.Type == PinType.Meta || counted.GetValueOrDefault(claims.Pin.Cid) is { Count.Good: > 0 };
            response.Items.Add(!claims.IsWanted ? new() { Result = claims.Result }
                : claims.IsEmpty && isStored ? new() { Result = RestoreResults.Present }
                : Plan(claims, item, options.ValidateOnly));
        }

        return response;
    }

    /// <summary>Writes the missing claims of a pin.</summary>
    /// <exception cref="ClusterException">The pin cannot be restored.</exception>
    public async Task<Api.RestoreResult> CommitAsync(PinScope scope, V1.CommitRestoreRequest request, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var claims = Decide(request.Lines, RestoreInput.Check(request.Options)).WithUploadedBytes(request.Size, request.WholeSize);
        PeerId[] holders = [.. request.Allocations.Select(IdentifierMapper.ToPeerId)];
        if (!claims.IsWanted)
            return claims.Result;
        if (claims.IsEmpty && holders.Length == 0)
            return RestoreResults.Present;
        if (claims is { Pin.Type: PinType.Meta, Existing: null })
            await ThrowIfPartsMissingAsync(claims.Pin, cancellationToken);

        var combined = claims.Combine();
        ThrowIfRuleIsBroken(combined, claims.Existing);

        // The claim for which the receivers were chosen may have gone during the upload, and the saved one may need more copies.
        if (holders.Length > 0 && holders.Length < combined.Options.Replication.Minimum)
            holders = [.. holders.Union(allocator.Allocate(combined, combined with { Allocations = holders }, [], request.Size))];
        var renewal = claims is { IsClaim: false, Existing: { } existing } && holders.Length > 0
            ? await PlanRenewalAsync(existing, cancellationToken)
            : null;
        if (claims.ToOperations(Place, renewal) is [_, ..] operations)
        {
            var intent = new PinIntent(scope, combined with { Allocations = holders }, new IntentPurpose.Restore(operations));
            await pins.WriteAsync(intent, cancellationToken);
        }

        return claims.Result;

        Pin Place(Pin pin)
        {
            if (pin.Type == PinType.Meta || pin.IsOnAllPeers)
                return pin with { Allocations = [], LeavingPeers = [] };

            // Requests may put the content on all peers, while the administrator's claim needs holders of its own.
            if (combined.IsOnAllPeers)
                return planner.Place(pin, claims.Existing);
            return holders.Length > 0
                ? claims.Allocate(pin, holders)
                : ClaimRule.WithPlacement(pin, planner.Place(combined, claims.Existing));
        }
    }

    private MissingClaims Decide(ByteString lines, Api.RestoreOptions options)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        var now = GoTime.FromDateTimeOffset(clock.GetSafeTime());
        var owners = new SavedOwners(consensus.State.Access.Current, options);
        var rule = new SavedPinRule(snapshot, consensus.State.Sites.Current, owners, options, planner.DefaultReplication, now);
        var claims = rule.Decide(RestoreInput.Parse(lines));
        if (!claims.IsWanted)
            return claims;

        // The placement rule that the CID has today outranks the saved one.
        var saved = claims.Pin;
        var existing = claims.Existing;
        var pin = existing is null
            ? planner.KeepRule(saved, given: saved.Options.Metadata, existing)
            : planner.KeepRule(claims.IsClaim ? saved : PlacementKeys.Apply(saved), given: null, existing);
        var source = existing ?? (planner.HasRule(pin) ? pin : null);
        return claims with { Pin = pin, Requests = [.. claims.Requests.Select(request => planner.ConfineToRule(request, source))] };
    }

    /// <summary>Rejects a restore that would put content with a rule on all peers. Other factors get their holders from the rule.</summary>
    private void ThrowIfRuleIsBroken(Pin combined, Pin? existing)
    {
        if (combined.IsOnAllPeers && existing is not { IsOnAllPeers: true } && allocator.GetRule(combined) is { IsNone: false } rule)
        {
            var text = $"a pin on all peers cannot have the rule \"{rule}\". Restore it with a number of copies in --rmin and --rmax";
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, ErrorCause.PlacementRule, text);
        }
    }

    private MissingClaims DecideOrFail(ByteString lines, Api.RestoreOptions options)
    {
        try
        {
            return Decide(lines, options);
        }
        catch (ClusterException error)
        {
            return new(RestoreResults.Failed(error.Message, error.Cause));
        }
    }

    private V1.PlannedRestore Plan(MissingClaims claims, V1.PlanRestoreRequest.Types.Item item, bool validateOnly)
    {
        var pin = claims.Combine();
        var bare = pin with { Options = new PinOptions { Replication = pin.Options.Replication, Mode = pin.Options.Mode } };

        // If a destination fails, its substitute is chosen with these options, so they must include the placement rule.
        var plan = new V1.PlannedRestore { Result = claims.Result, Pin = PlacementKeys.Apply(bare, pin.Options.Metadata).ToMessage() };
        try
        {
            if (pin.Type == PinType.Meta)
                return plan;
            ThrowIfRuleIsBroken(pin, claims.Existing);
            if (validateOnly)
                ThrowIfTooFewPeers(pin, claims.Existing);
            else
                plan.Peers.Add(ChoosePeers(pin, claims.Existing, item).Select(static peer => peer.ToByteString()));
            return plan;
        }
        catch (ClusterException error)
        {
            return new() { Result = RestoreResults.Failed(error.Message, error.Cause) };
        }
    }

    private IReadOnlyList<PeerId> ChoosePeers(Pin pin, Pin? existing, V1.PlanRestoreRequest.Types.Item item)
    {
        var options = pin.Options with { UserAllocations = [.. item.PreferredPeers.Select(IdentifierMapper.ToPeerId)] };
        return pin.IsOnAllPeers ? peerset.ReachablePeers() : allocator.Allocate(pin with { Options = options }, existing, [], item.Size);
    }

    /// <summary>Checks the number of peers without allocating, which would reserve their space.</summary>
    private void ThrowIfTooFewPeers(Pin pin, Pin? existing)
    {
        var view = placement.CreateView();
        var rule = view.GetRule(pin);
        var needed = pin.Options.Replication.Minimum;
        var found = rule.Extend(existing?.Allocations ?? [], view.Metrics.Peers.Where(view.CanReceive));
        if (found.Count >= needed)
            return;
        var text = $"it needs {needed} peers, and only {found.Count} can take a copy";
        throw rule.IsNone
            ? new ClusterException(ClusterErrorKind.ResourceExhausted, ErrorCause.NotEnoughPeers, text)
            : rule.RejectShortage(needed, found, describer);
    }

    /// <summary>
    /// Returns the existing claim with a new timestamp if the upload brings back lost content, and otherwise null. The trackers then queue
    /// the pin again, as after a repeated add.
    /// </summary>
    private async Task<Pin?> PlanRenewalAsync(Pin existing, CancellationToken cancellationToken)
    {
        if ((await census.CountAsync([existing.Cid], cancellationToken)).GetValueOrDefault(existing.Cid) is { Count.Good: > 0 })
            return null;
        var claim = ClaimRule.GetOwn(existing) ?? ClaimRule.MarkAsRequested(existing);
        return Undo.RestoreRule.Redate(claim, GoTime.Now(timeProvider), claim.KeptSince) with { Basis = null };
    }

    private async Task ThrowIfPartsMissingAsync(Pin root, CancellationToken cancellationToken)
    {
        var state = consensus.State;
        var missing = state.Contains(root.Reference)
            ? (await dags.ReadListAsync(state, root.Reference, cancellationToken)).Parts.FirstOrDefault(part => !state.Contains(part))
            : root.Reference;
        if (missing.IsDefined)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, $"its part {missing} has not been restored");
    }
}
