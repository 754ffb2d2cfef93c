using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.PinningService;

/// <summary>
/// Makes, replaces and removes requests of the Pinning Service API, each with what becomes of its content in one commit
/// (docs/internals/requests.md). Thread-safe.
/// </summary>
public sealed class PinningRequestOperations(IConsensus consensus, PinOperations pins, PinPlanner planner, TimeProvider timeProvider)
{
    /// <summary>Makes a request.</summary>
    /// <returns>The pin of its content.</returns>
    /// <exception cref="ClusterException">Refused, with the text of the specification.</exception>
    public async ValueTask<Pin> AddAsync(PinScope scope, PinningRequest request, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        if (FindRepeated(scope, request) is { } done)
            return done;
        if (scope.Owner is { } owner)
            return await pins.WriteAsync(scope, pins.Owned.PlanRequest(owner, request, null), cancellationToken);
        var content = await PlanContentAsync(request, cancellationToken);
        await pins.WriteAsync(scope, request.Cid, [StateOperation.Hold(content), StateOperation.Put(request.ToPin())], cancellationToken);
        return content;
    }

    /// <summary>Makes a request in place of another.</summary>
    /// <returns>The pin of its content.</returns>
    /// <exception cref="ClusterException">Refused, or the old request does not exist.</exception>
    public async ValueTask<Pin> ReplaceAsync(PinScope scope, string replaced, PinningRequest request, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        if (FindRepeated(scope, request) is { } done)
            return done;
        var old = Find(scope, replaced);
        // A request stays with its owner, also when an administrator replaces it.
        if (old.Request is { Owner.Length: > 0 } owned)
            return await pins.WriteAsync(scope, pins.Owned.PlanRequest(owned.Owner, request, owned), cancellationToken);
        Pin content;
        if (old.Cid == request.Cid && old.Pin is { } own)
            content = RequestedContent.Mark(own);
        else if (old.Cid != request.Cid && consensus.State.Find(old.Cid) is { Type: PinType.Data } source)
            content = await PlanUpdateAsync(request, source, cancellationToken);
        else
            content = await PlanContentAsync(request, cancellationToken);

        // Only the caller's own pin is rewritten, or one that must name the old version, which a hold cannot add.
        var isRewritten = old.Cid == request.Cid ? old.Pin is not null : consensus.State.Contains(request.Cid);
        List<StateOperation> operations = [isRewritten ? StateOperation.Put(content) : StateOperation.Hold(content), StateOperation.Put(request.ToPin())];
        if (old.Request is not null)
            operations.AddRange([StateOperation.Remove(old.Request.Id.ToEntryCid()), StateOperation.Settle(old.Cid, GoTime.Now(timeProvider))]);
        else if (old.Cid != request.Cid)
            operations.Add(StateOperation.Remove(old.Cid));
        await pins.WriteAsync(scope, request.Cid, [.. operations], cancellationToken);
        return content;
    }

    /// <summary>Removes a request, and the pin of its content when that is there for no other reason.</summary>
    /// <exception cref="ClusterException">There is no such request.</exception>
    public async ValueTask RemoveAsync(PinScope scope, string id, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        var old = Find(scope, id);
        if (old.Request is null)
        {
            await pins.UnpinAsync(scope, old.Cid, cancellationToken);
            return;
        }

        await pins.WriteAsync(
            scope, old.Cid, [StateOperation.Remove(old.Request.Id.ToEntryCid()), StateOperation.Settle(old.Cid, GoTime.Now(timeProvider))], cancellationToken);
    }

    /// <summary>Returns the item that a request id identifies.</summary>
    /// <exception cref="ClusterException">It is malformed, or there is no such request.</exception>
    public PinningEntry Find(PinScope scope, string id)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        if (PinningRequestId.TryParse(id, out var requestId))
            return snapshot.Requests.FindRequest(requestId) is { } request && IsVisible(scope, request) ? new(request) : throw NotFound();
        if (!Cid.TryParse(id, out var cid, out var error))
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"error decoding requestID: {error}");
        if (scope.Owner is { } owner)
            return new(snapshot.Owned.FindNewest(owner, cid) ?? throw NotFound());
        using (var requests = snapshot.Requests.ListFor(cid))
        {
            if (requests.MoveNext() && snapshot.Requests.Find(requests.Id) is { } newest && PinningRequest.TryFromPin(newest, out var request))
                return new(request!);
        }

        return snapshot.Find(cid) is { Type: PinType.Data } pin ? new(pin) : throw NotFound();
    }

    /// <summary>The content's pin when the request has been made already: the caller did not get the answer and asks again.</summary>
    private Pin? FindRepeated(PinScope scope, PinningRequest request)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return snapshot.Requests.FindRequest(request.Id) is not { } made ? null : IsVisible(scope, made) ? snapshot.Find(request.Cid) : throw NotFound();
    }

    private static bool IsVisible(PinScope scope, PinningRequest request) => scope.Owner is not { } owner || request.Owner == owner;

    private static ClusterException NotFound() => new(ClusterErrorKind.NotFound, PinValidation.NotInPinset);

    /// <summary>
    /// The pin of a request's content. It is written with every request, also when nothing about it changes: a removal in progress on
    /// another peer covers only what that peer has seen.
    /// </summary>
    private async ValueTask<Pin> PlanContentAsync(PinningRequest request, CancellationToken cancellationToken)
    {
        var existing = consensus.State.Find(request.Cid);
        var isOurs = existing is null || RequestedContent.IsOwned(existing);
        if (!isOurs && existing!.Type == PinType.Data && PinDepth.ToMode(existing.MaxDepth) == PinMode.Recursive)
            return existing.Options.HasExpiry ? RequestedContent.Mark(existing) : existing;
        var options = isOurs || existing!.Type != PinType.Data ? OptionsOf(request) : existing.Options with { Mode = PinMode.Recursive };
        // Users with the role pin may rely on more copies than the default.
        if (isOurs && existing is not null && consensus.State.Access.Current.Users.Count > 0)
            options = options with { Replication = HoldRule.Max(existing.Options.Replication, planner.DefaultReplication) };
        var (pin, _) = await pins.PlanPinAsync(PinScope.All, Pin.WithOptions(request.Cid, options), null, cancellationToken);
        return isOurs || pin.Options.HasExpiry ? RequestedContent.Mark(pin) : pin;
    }

    /// <summary>The pin of a content that replaces another: it goes where that is, and the IPFS daemons fetch the difference only.</summary>
    private async ValueTask<Pin> PlanUpdateAsync(PinningRequest request, Pin old, CancellationToken cancellationToken)
    {
        if (consensus.State.Contains(request.Cid))
            return LinkToOldVersion(await PlanContentAsync(request, cancellationToken), old);
        var options = OptionsOf(request);
        var pin = planner.PlanPin(Pin.WithOptions(request.Cid, options with { PinUpdate = old.Cid }));

        // A request is for the whole DAG, also in place of a direct pin.
        return RequestedContent.Mark(pin with
        {
            MaxDepth = PinDepth.Recursive,
            Options = options with { Replication = pin.Options.Replication, ShardSize = pin.Options.ShardSize, PinUpdate = old.Cid },
        });
    }

    /// <summary>
    /// Makes a pin that exists already, but may be unfinished, the new version of another. Others rely on its holders, so it keeps them. If
    /// none of them has the old version, the holders of that are added: only a peer that waits for the new version keeps the old one.
    /// </summary>
    private static Pin LinkToOldVersion(Pin pin, Pin old) => pin with
    {
        Options = pin.Options with { PinUpdate = old.Cid },
        Allocations = pin.Allocations is { Count: > 0 } holders && holders.All(old.IsRemoteFor)
            ? [.. holders, .. old.Allocations ?? []]
            : pin.Allocations,
    };

    private static PinOptions OptionsOf(PinningRequest request) => new()
    {
        Name = request.Name,
        Metadata = request.Meta.Count == 0 ? null : request.Meta,
        Origins = request.Origins,
    };
}
