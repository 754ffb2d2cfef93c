using Cluster.Contracts;
using Cluster.Hosting.Clocks;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.History;
using Ipld;
using Position = (System.DateTimeOffset Time, Ipld.Cid Cid);

namespace Cluster.Consensus.Undo;

/// <summary>
/// Finds what a restore would write, and writes nothing. The list of removed pins and the restore itself both come from here, so they
/// agree. With an owner, only that user's requests count. Thread-safe.
/// </summary>
public sealed class RestorePlanner(PinStore state, RemovedPinReader reader, ClockGuard clock)
{
    private const int MaxOwners = 100;

    /// <summary>A clock that has jumped ahead must not make claims look expired.</summary>
    internal GoTime Now => GoTime.FromDateTimeOffset(clock.GetSafeTime());

    /// <summary>Plans the restore of a CID that the caller has named.</summary>
    /// <exception cref="ClusterException">The history has no such removal.</exception>
    public Restoration Get(PinScope scope, Cid cid)
    {
        if (scope.Owner is not null)
        {
            return PlanRequests(scope, cid, maxAge: null) ?? throw new ClusterException(
                ClusterErrorKind.NotFound,
                scope.IsConfined
                    ? $"you have not removed a pin of {cid} lately. Pin it again, or ask an administrator if somebody else has removed it"
                    : $"this peer has no removed pin {cid} of this owner: the owner has it, or it was purged, or it is older than "
                        + "replicas.unpin_history. If an administrator has unpinned it for all, give no owner");
        }

        // The removal that was meant is not known, and a repeated call must not bring back one user's pin after another.
        if (state.Contains(cid)
            && ListOwners(FindMissing(scope, cid, TimeSpan.MaxValue).Select(each => each.Request)) is [_, ..] owners)
        {
            throw new ClusterException(
                ClusterErrorKind.NotFound, $"{cid} is in the pinset. To restore the pin of {string.Join(" or ", owners)}, give --owner")
                .WithCause(ErrorCause.OwnerNeeded, ("users", string.Join(',', owners.Take(5))));
        }

        return Plan(reader.Get(cid), maxAge: null, scope);
    }

    /// <summary>Lists the removals within a time, in the order of their times.</summary>
    /// <param name="scope">The caller. With an owner, only the removals of that user are listed.</param>
    /// <param name="maxAge">The maximum age of the removals.</param>
    /// <param name="after">The last removal of an earlier list, and whether it came from <see cref="ListRequests"/>.</param>
    /// <param name="newestFirst">Whether to reverse the order.</param>
    /// <param name="cancellationToken">Ends a long search.</param>
    public IEnumerable<Restoration> List(
        PinScope scope, TimeSpan maxAge, (Position Position, bool IsRequest)? after, bool newestFirst, CancellationToken cancellationToken)
    {
        // The two histories sort CIDs differently, so at equal times all pins count as older than all requests.
        Position? afterPin = after is ((var time, _), true) && time < DateTimeOffset.MaxValue
            ? (time.AddTicks(1), default(Cid))
            : after?.Position;
        Position? afterRequest = after is ((var pinTime, _), false) ? (pinTime, default(Cid)) : after?.Position;
        using var pins = Flatten(ListPins(scope, maxAge, afterPin, newestFirst));
        using var requests = Flatten(ListRequests(scope, maxAge, afterRequest, newestFirst));
        for (var (hasPin, hasRequest) = (pins.MoveNext(), requests.MoveNext()); hasPin || hasRequest;)
        {
            var takesPin = !hasRequest || (hasPin && (pins.Current.RemovedAt <= requests.Current.RemovedAt) != newestFirst);
            yield return takesPin ? pins.Current : requests.Current;
            (hasPin, hasRequest) = takesPin ? (pins.MoveNext(), hasRequest) : (hasPin, requests.MoveNext());
        }

        IEnumerator<Restoration> Flatten(IEnumerable<List<Restoration>> pages) => pages.SelectMany(page =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            return page;
        }).GetEnumerator();
    }

    /// <summary>Returns the first users to whom requests belong.</summary>
    internal static string[] ListOwners(IEnumerable<PinningRequest> requests) =>
        [.. requests.Select(static each => each.Owner).Except([""]).Order(StringComparer.Ordinal).Take(MaxOwners)];

    /// <summary>Plans, page by page, the restore of the pins that have left the pinset. An owner has only requests.</summary>
    internal IEnumerable<List<Restoration>> ListPins(PinScope scope, TimeSpan maxAge, Position? after = null, bool newestFirst = false) =>
        (scope.Owner is not null ? [] : newestFirst ? state.History.ListNewest(maxAge, after) : state.History.List(maxAge, after))
            .Select(page => page.Select(removed => Plan(removed, maxAge, scope)).ToList());

    /// <summary>Plans, page by page, the restore of an owner's requests, or else of those whose content has stayed in the pinset.</summary>
    internal IEnumerable<List<Restoration>> ListRequests(PinScope scope, TimeSpan maxAge, Position? after = null, bool newestFirst = false)
    {
        return state.History.Requests.ListContents(maxAge, after, newestFirst)
            .Select(page => page.Select(PlanAt).OfType<Restoration>().ToList());

        // A content that has lost requests at several times is listed at the last one.
        Restoration? PlanAt((DateTimeOffset Time, Cid Content) removal) =>
            PlanRequests(scope, removal.Content, maxAge) is { } planned && planned.RemovedAt == removal.Time ? planned : null;
    }

    /// <summary>Plans the restore of a removed pin.</summary>
    /// <param name="removed">The pin.</param>
    /// <param name="maxAge">The age up to which its removed requests come back; null if the administrator has named the CID.</param>
    /// <param name="scope">The caller, which has named no owner.</param>
    internal Restoration Plan(RemovedPin removed, TimeSpan? maxAge, PinScope? scope = null)
    {
        var cid = removed.Pin.Cid;
        var isRequested = state.Requests.GetTally(cid).Count > 0;
        var requests = FindMissing(scope, cid, maxAge ?? TimeSpan.MaxValue);
        if (maxAge is null)
        {
            // Only the removal that has taken the pin along is undone. Other owners had given up their requests before.
            var last = requests.Select(each => each.RemovedAt).DefaultIfEmpty().Max();
            var wasAbandoned = !isRequested && ClaimRule.GetOwn(removed.Pin) is null;
            requests.RemoveAll(each => !wasAbandoned || each.RemovedAt != last);
        }

        var plan = RestoreRule.Plan(removed.Pin, requests.ConvertAll(each => each.Request), isRequested, maxAge is null, Now);
        return new(Complete(plan, isPinned: false, maxAge), removed.Pin, removed.RemovedAt);
    }

    /// <summary>Plans the restore of removed requests alone, without an administrator's claim. Returns null if there are none.</summary>
    private Restoration? PlanRequests(PinScope scope, Cid cid, TimeSpan? maxAge)
    {
        if (FindMissing(scope, cid, maxAge ?? TimeSpan.MaxValue) is not [_, ..] removed)
            return null;
        var present = state.Find(cid);
        var content = present ?? (scope.Owner is null ? null : state.History.Find(cid)?.Pin);
        if (content is null || !ClaimRule.CanBeRequested(content.Type))
            return null;
        var plan = RestoreRule.PlanRequests(content, removed.ConvertAll(each => each.Request), isNamed: maxAge is null, Now);
        if (scope.Owner is null && plan.Skipped is not null)
            return null;
        var last = removed.MaxBy(each => each.RemovedAt)!;
        var shown = (scope.Owner is null ? content : last.Request.ToOwnedPin(content)) with { RemovedBy = last.RemovedBy };
        return new(Complete(plan, present is not null, maxAge), shown, last.RemovedAt) { IsStillPinned = present is not null };
    }

    /// <summary>
    /// Skips denied content, which would stop a restore of many pins, and gives a strengthening the labels of its requests.
    /// </summary>
    private RestorePlan Complete(RestorePlan plan, bool isPinned, TimeSpan? maxAge)
    {
        if (maxAge is not null && state.Sites.Current.FindDenial(plan.Pin.Cid) is not null)
            return plan with { Skipped = RestoreRule.Denied };
        if (plan.Skipped is not null || isPinned)
            return plan;
        var waiting = ListWaiting(plan.Pin.Cid);
        plan = plan with { Waiting = waiting };
        return !plan.IsClaim && LabelRule.Relabel(plan.Pin, waiting.Concat(plan.Requests)) is { } pin ? plan with { Pin = pin } : plan;
    }

    /// <summary>Returns the requests that an administrator's unpin has left.</summary>
    private List<PinningRequest> ListWaiting(Cid content)
    {
        if (state.Requests.GetTally(content).Count == 0)
            return [];
        using var snapshot = state.CreateSnapshot();
        return [.. snapshot.Requests.ListAll(content)];
    }

    /// <summary>
    /// Returns the removed requests for a content, except those that are back and those whose owner has made a new one. Of a user who has
    /// removed the content more than once, only the last removal counts.
    /// </summary>
    private List<RemovedRequest> FindMissing(PinScope? scope, Cid content, TimeSpan maxAge)
    {
        var removed = state.History.Requests.Find(content, maxAge)
            .Select(each => scope is { AdoptsPins: true }
                ? each with { Request = NamesakeRule.Adopt(each.Request, state.Access.Current) }
                : NamesakeRule.Assign(each, state.Access.Current))
            .Where(each => scope?.Owner is null || each.Request.Owner == scope.Owner).ToList();
        if (removed.Count == 0)
            return removed;
        using var snapshot = state.CreateSnapshot();
        var last = removed.GroupBy(each => each.Request.Owner).ToDictionary(own => own.Key, own => own.Max(each => each.RemovedAt));
        return removed.FindAll(each => snapshot.Requests.Find(each.Request.Id) is null && (each.Request.Owner is not [_, ..] name
            || (each.RemovedAt == last[name] && snapshot.Owned.FindNewest(name, content) is null))
            && (scope is not { IsConfined: true }
                || RestoreRule.MayUndo(state.Access.Current.Users.GetValueOrDefault(scope.Owner!), each)));
    }
}
