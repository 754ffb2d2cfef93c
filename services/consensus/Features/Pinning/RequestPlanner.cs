using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Plans the writes of the requests of all callers. A new claim is written together with a strengthening of its content, because a removal
/// on another peer covers only the writes that it has seen. Quotas are the matter of <see cref="OwnedPinPlanner"/>. Thread-safe.
/// </summary>
public sealed class RequestPlanner(PinStore state, PinPlanner planner)
{
    private readonly PinningRequestIds _ids = new(planner.TimeProvider);

    /// <summary>Plans the removal of requests, and of the contents that nothing else keeps.</summary>
    public static StateOperation[] PlanRemoval(IReadOnlyList<PinningRequest> requests) =>
    [
        .. requests.Select(request => StateOperation.Remove(request.Id.ToEntryCid())),
        .. requests.Select(request => request.Cid).Distinct().Select(StateOperation.Review),
    ];

    /// <summary>Creates the ID of a request that no client has named.</summary>
    public PinningRequestId CreateId() => _ids.Next();

    /// <summary>Plans a request of the Pinning Service API that has no owner, alone or in place of another item of that API.</summary>
    public PlannedWrite PlanUnowned(PinningRequest request, PinningEntry? replaced)
    {
        var old = replaced is null ? null : state.Find(replaced.Cid);
        var inherited = replaced?.Request?.Replication is { Maximum: not 0 } own ? own : old?.Options.Replication ?? default;
        request = request with { Replication = inherited.WithDefaults(planner.DefaultReplication) };
        var write = Plan(request, Pin.WithOptions(request.Cid, PinOptions.Default), state.Find(request.Cid), old);
        StateOperation[] ending = replaced switch
        {
            null => [],
            { Request: { } earlier } => PlanReplacement(earlier, request),
            _ => PlanReplacement(replaced.Pin!, request),
        };
        return write with { Operations = [.. write.Operations, .. ending] };
    }

    /// <summary>Plans a request and its strengthening. The pin of the result is that of the strengthening.</summary>
    /// <param name="request">The request, with valid factors.</param>
    /// <param name="requested">The pin as the caller has sent it. An upload names the peers that have its blocks in it.</param>
    /// <param name="existing">The pin of the content; null if there is none.</param>
    /// <param name="oldVersion">The pin of the version that the request replaces; null if there is none.</param>
    internal PlannedWrite Plan(PinningRequest request, Pin requested, Pin? existing, Pin? oldVersion)
    {
        PinPlanner.ThrowIfRequestHasRule(request.Meta);
        // A new version goes to the holders of the old one, which have most of its blocks.
        var old = oldVersion is { Type: PinType.Data } && oldVersion.Cid != request.Cid ? oldVersion : null;
        var isOwned = request.Owner.Length > 0;

        // A user must not put a rule on a CID of its choice, so the user's new version inherits one only if it is uploaded.
        var lineage = isOwned ? planner.ConfineBase(requested.Options, request.Owner)
            : old is null ? requested.Options
            : new() { Base = old.Cid };
        request = planner.ConfineToRule(request, existing, lineage);
        var holders = old?.Allocations?.Except(old.LeavingPeers).ToArray() ?? [];
        var followsOld = requested.Allocations is not { Count: > 0 } && holders.Length >= request.Replication.Minimum;
        var metadata = UploadPiece.RemoveFalseMark(request);

        // A metered hold leaves the metadata of a pin alone, and the mark of a piece would hide this content. A piece needs no metering,
        // because the gateway has written the sizes in its links.
        var adoptsPiece = UploadPiece.IsPiece(existing?.Options.Metadata) && request.KeepsContent();
        var isMetered = isOwned && !adoptsPiece;
        var content = requested with
        {
            Allocations = followsOld ? [.. holders.Take(request.Replication.Maximum)] : requested.Allocations,
            Author = request.Owner,
            Ancestry = planner.FindAncestry(requested with { Options = lineage with { Metadata = metadata } }, old),
            Options = new PinOptions
            {
                Replication = request.Replication,
                Name = request.Name,
                Origins = request.Origins,
                ShardSize = requested.Options.ShardSize,
                Metadata = isMetered ? RequestedContent.MarkMetered(metadata, request.Cid) : metadata,

                // The holders would pin an update without reading the blocks of the old version, and only reading measures a quota.
                PinUpdate = isOwned ? default : old?.Cid ?? default,
                Base = lineage.Base,
                BaseName = lineage.BaseName,
                BaseRule = lineage.BaseRule,
            },
        };
        return CreateWrite(request, planner.PlanStrengthening(isMetered ? content : RequestedContent.Mark(content), existing));
    }

    /// <summary>
    /// Plans the end of a request that another one replaces. Its content stays until the successor has its copies. A version ends with
    /// the request that it waits for, so those behind a failed request, which is removed, pass to the next one that stays.
    /// </summary>
    internal StateOperation[] PlanReplacement(PinningRequest old, PinningRequest successor)
    {
        using var snapshot = state.CreateSnapshot();
        List<StateOperation> moved = [];
        List<PinningRequest> removed = [];
        var heirs = new Dictionary<Cid, Cid>();
        foreach (var request in snapshot.Requests.ListEarlier(old).Prepend(old))
        {
            var entry = request.Id.ToEntryCid();
            var isOld = request.Id == old.Id;
            var parent = isOld ? successor.Id.ToEntryCid() : heirs[request.Parent];
            var stays = isOld ? old.Cid != successor.Cid && HasContent(snapshot, old) : request.Failure.Length == 0;
            heirs[entry] = stays ? entry : parent;
            if (!stays)
                removed.Add(request);
            else if (parent != request.Parent)
                moved.Add(Hide(snapshot, request, parent, successor.Cid));
        }

        return [.. moved, .. PlanRemoval(removed)];
    }

    /// <summary>Plans hidden copies of an update's source and of the versions that wait for it, which outlast its unpin.</summary>
    internal StateOperation[] PlanKeeping(PinningRequest source, PinningRequest successor)
    {
        using var snapshot = state.CreateSnapshot();
        List<StateOperation> copies = [];
        var parent = successor.Id.ToEntryCid();
        var versions = snapshot.Requests.ListEarlier(source).Where(static each => each.GetPurpose() is RequestPurpose.Replaced);
        foreach (var version in versions.Prepend(source).Where(each => HasContent(snapshot, each)).DistinctBy(static each => each.Cid))
        {
            var copy = version with { Id = CreateId() };
            copies.Add(Hide(snapshot, copy, parent, successor.Cid));
            parent = copy.Id.ToEntryCid();
        }

        return [.. copies];
    }

    private static bool HasContent(StateSnapshot snapshot, PinningRequest request) =>
        snapshot.Find(request.HeldCid) is { Type: PinType.Data };

    // The content has its strengthening already. A new one would undo an unpin that this peer has not heard of.
    // The peers keep an old version beyond its expiry, so its charge must not expire either.
    private static StateOperation Hide(StateSnapshot snapshot, PinningRequest request, Cid parent, Cid next)
    {
        var pinned = request.Next.List().Where(cid => snapshot.Find(cid) is not null);
        var versions = NextVersions.From(pinned.Prepend(next).Where(cid => cid != request.Cid));
        return StateOperation.Put((request with { Parent = parent, Next = versions, ExpireAt = GoTime.Zero }).ToPin());
    }

    // The request comes first, so that the pin is computed once, with it.
    private static PlannedWrite CreateWrite(PinningRequest request, Pin content) =>
        new(content, [StateOperation.Put(request.ToPin()), StateOperation.Strengthen(content)]);

    /// <summary>Plans the end of the administrator's claim that a request replaces. The pin is then kept for requests alone.</summary>
    private StateOperation[] PlanReplacement(Pin old, PinningRequest successor)
    {
        var withdrawal = StateOperation.Put(ClaimRule.MarkAsRequested(old));
        if (old.Cid == successor.Cid)
            return [withdrawal];

        // A request would fetch all that a direct pin links.
        if (old.MaxDepth == 0)
            return [StateOperation.Remove(old.Cid)];
        var parent = successor.Id.ToEntryCid();
        var hidden = new PinningRequest { Id = CreateId(), Cid = old.Cid, Replication = old.Options.Replication, Parent = parent };
        return [StateOperation.Put(hidden.ToPin()), withdrawal];
    }
}
