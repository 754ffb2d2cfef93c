using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.PinningService;

/// <summary>
/// Makes, replaces and removes requests of the Pinning Service API, each with what becomes of its content in one commit
/// (../README.md). Thread-safe.
/// </summary>
public sealed class PinningRequestOperations(IConsensus consensus, PinOperations pins, PinPlanner planner)
{
    /// <summary>Makes a request.</summary>
    /// <returns>The pin of its content.</returns>
    /// <exception cref="ClusterException">Refused, with the text of the specification.</exception>
    public async ValueTask<Pin> AddAsync(PinScope scope, PinningRequest request, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        if (FindRepeated(scope, request) is { } done)
            return done;
        var write = scope.Owner is { } owner ? pins.Owned.PlanRequest(owner, request, null) : pins.Requests.PlanUnowned(request, null);
        return await pins.WriteAsync(scope, write, cancellationToken);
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
        var write = old.Request is { Owner.Length: > 0 } owned
            ? pins.Owned.PlanRequest(owned.Owner, request, owned)
            : pins.Requests.PlanUnowned(request, old);
        return await pins.WriteAsync(scope, write, cancellationToken);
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

        if (old.Request.Owner is { Length: > 0 } owner && pins.IsLastRequest(owner, old.Cid))
            pins.ThrowIfEndangering(owner, old.Cid);
        await pins.WriteAsync(scope, old.Cid, RequestPlanner.PlanRemoval([old.Request]), cancellationToken);
    }

    /// <summary>Returns the item that a request id identifies.</summary>
    /// <exception cref="ClusterException">It is malformed, or there is no such request.</exception>
    public PinningEntry Find(PinScope scope, string id)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        if (PinningRequestId.TryParse(id, out var requestId))
            return snapshot.Requests.FindRequest(requestId) is { IsHidden: false } request && IsVisible(scope, request) ? new(request) : throw NotFound();
        if (!Cid.TryParse(id, out var cid, out var error))
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"error decoding requestID: {error}");
        if (scope.Owner is { } owner)
            return new(snapshot.Owned.FindNewest(owner, cid) ?? throw NotFound());
        if (snapshot.Requests.ListVisible(cid).FirstOrDefault() is { } newest)
            return new(newest);
        return snapshot.Find(cid) is { Type: PinType.Data } pin && snapshot.Requests.GetTally(cid.Bytes).ListsPin(pin) ? new(pin) : throw NotFound();
    }

    /// <summary>The content's pin when the request has been made already: the caller did not get the answer and asks again.</summary>
    private Pin? FindRepeated(PinScope scope, PinningRequest request)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return snapshot.Requests.FindRequest(request.Id) is not { } made ? null : IsVisible(scope, made) ? snapshot.Find(request.Cid) : throw NotFound();
    }

    private static bool IsVisible(PinScope scope, PinningRequest request) => scope.Owner is not { } owner || request.Owner == owner;

    private static ClusterException NotFound() => ClusterException.NotPinned();
}
