using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.History;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Undo;

/// <summary>
/// Decides what a restore writes for one CID: the claims as they were, and never the pin that was computed from them. No I/O.
/// </summary>
public static class RestoreRule
{
    /// <summary>The reason for skipping content whose claims have expired.</summary>
    public const string Expired = "it has expired; restore it by its CID to drop the expiry";

    /// <summary>The reason for skipping content whose requests failed, were replaced or are not recorded.</summary>
    public const string Unclaimed = "no request for it can be restored; restore it by its CID to keep it as a pin of your own";

    /// <summary>The reason for skipping content that an administrator has denied.</summary>
    public const string Denied = "an administrator has denied this CID";

    /// <summary>Plans the restore of a removed pin.</summary>
    /// <param name="removed">The last record of the pin.</param>
    /// <param name="requests">Its removed requests that the restore covers.</param>
    /// <param name="isRequested">Whether requests for it are still there, as after an administrator's unpin.</param>
    /// <param name="isNamed">Whether the administrator has named this CID. It then comes back in any case, if need be as a plain
    /// pin.</param>
    /// <param name="now">The current time.</param>
    public static RestorePlan Plan(Pin removed, IReadOnlyList<PinningRequest> requests, bool isRequested, bool isNamed, GoTime now)
    {
        var own = ClaimRule.GetOwn(removed) is { } claim ? Redate(claim, GetDate(claim, now), keptSince: now) : null;
        var live = Select(requests, now);
        var isKept = isRequested || live.Length > 0;
        if (own is not null && (isNamed || !HasExpired(own.Options.ExpireAt, now)))
        {
            var hasExpired = HasExpired(own.Options.ExpireAt, now);
            return new RestorePlan(hasExpired ? WithoutExpiry(own) : own, IsClaim: true, live) { DropsExpiry = hasExpired };
        }

        if (isKept)
            return new RestorePlan(ClaimRule.MarkAsRequested(removed) with { Timestamp = GetDate(removed, now) }, IsClaim: false, live);
        if (isNamed)
        {
            var named = RequestedContent.Unmark(removed) with { Timestamp = now, FirstTimestamp = default, Basis = null };
            return new RestorePlan(named, IsClaim: true, []) { DropsExpiry = requests.Count > 0 };
        }

        return new RestorePlan(removed, IsClaim: false, []) { Skipped = own is null && requests.Count == 0 ? Unclaimed : Expired };
    }

    /// <summary>
    /// Returns a restored claim with another timestamp, by which a tracker tells it from the pin that a repeated removal names. A name
    /// without a history selects its newest pin, so a pin that may be a folder moves by one second, which <see cref="Pin.OrderTime"/>
    /// undoes.
    /// </summary>
    public static Pin Redate(Pin claim, GoTime now, GoTime keptSince)
    {
        var keepsOrder = claim is { Type: PinType.Data, MaxDepth: not 0, Options.Name.Length: > 0, Cid.Codec: Ipld.Multicodec.DagPb }
            && claim.Timestamp.UnixSeconds > 1;
        var timestamp = keepsOrder ? GoTime.FromUnix(claim.Timestamp.UnixSeconds - 1) : now;
        return claim with { Timestamp = timestamp, FirstTimestamp = keptSince == timestamp ? default : keptSince };
    }

    /// <summary>Plans the restore of removed requests alone. If the CID is named, expired ones return without their expiry.</summary>
    /// <param name="content">The pin of their content in the pinset, or else its last record.</param>
    /// <param name="requests">The requests.</param>
    /// <param name="isNamed">Whether the administrator has named this CID.</param>
    /// <param name="now">The current time.</param>
    public static RestorePlan PlanRequests(Pin content, IReadOnlyList<PinningRequest> requests, bool isNamed, GoTime now)
    {
        var live = isNamed
            ? [.. requests.Select(request => HasExpired(request.ExpireAt, now) ? request with { ExpireAt = GoTime.Zero } : request)]
            : Select(requests, now);
        var strengthening = ClaimRule.MarkAsRequested(content) with { Timestamp = GetDate(content, now), RemovedBy = string.Empty };
        var dropsExpiry = isNamed && requests.Any(request => HasExpired(request.ExpireAt, now));
        return new(strengthening, IsClaim: false, live) { Skipped = live.Length == 0 ? Expired : null, DropsExpiry = dropsExpiry };
    }

    /// <summary>Returns whether a user may undo a removal without an administrator: it must be the work of this very account.</summary>
    /// <remarks>
    /// A peer that was down dates a removal to its return, when another person may have got the name. For such a person, the request
    /// must therefore have been made or received after the creation of the account too.
    /// </remarks>
    public static bool MayUndo(User? user, RemovedRequest removed) =>
        user is not null && removed.RemovedBy == user.Name && removed.RemovedAt >= user.Created
        && (!user.FollowsNamesake || (removed.Request.OwnedSince ?? removed.Request.Id.Created.ToDateTimeOffset()) >= user.Created);

    /// <summary>
    /// Returns the timestamp after an undo. The pin keeps its date and its place in lists, but for the second that <see cref="Redate"/>
    /// explains. Sharded content gets the present time, because its parts are renewed by the date of its root. So does a direct pin, from
    /// whose date the holders of an earlier recursive pin keep the other blocks.
    /// </summary>
    private static GoTime GetDate(Pin removed, GoTime now) =>
        removed is { Type: PinType.Data, MaxDepth: not 0, Timestamp.UnixSeconds: > 1 and var seconds } ? GoTime.FromUnix(seconds - 1) : now;

    private static PinningRequest[] Select(IReadOnlyList<PinningRequest> requests, GoTime now) =>
        [.. requests.Where(request => !HasExpired(request.ExpireAt, now))];

    private static bool HasExpired(GoTime expiry, GoTime now) => new PinOptions { ExpireAt = expiry }.HasExpiry && expiry <= now;

    private static Pin WithoutExpiry(Pin pin) => pin with { Options = pin.Options with { ExpireAt = GoTime.Zero } };
}

/// <summary>What a restore writes for one CID.</summary>
/// <param name="Pin">The pin.</param>
/// <param name="IsClaim">Whether the pin is the administrator's claim, as opposed to a strengthening for requests.</param>
/// <param name="Requests">The requests that come back.</param>
public sealed record RestorePlan(Pin Pin, bool IsClaim, IReadOnlyList<PinningRequest> Requests)
{
    /// <summary>The reason why nothing is written; null if something is.</summary>
    public string? Skipped { get; init; }

    /// <summary>Whether an expiry has passed, so that the content comes back without it.</summary>
    public bool DropsExpiry { get; init; }

    /// <summary>The requests that have stayed although the pin was removed. They get their content back too.</summary>
    public IReadOnlyList<PinningRequest> Waiting { get; init; } = [];
}
