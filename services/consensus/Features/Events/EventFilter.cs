using Cluster.Consensus.Metrics;
using Cluster.Contracts;
using Cluster.Pinset;
using Cluster.Pinset.Journal;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf.WellKnownTypes;
using Ipld;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Events;

/// <summary>Turns the entries of the journal into the events that one reader wants and may see.</summary>
/// <param name="Types">The result of <see cref="EventTypes.Select"/>.</param>
/// <param name="Owner">The reader, if its role is <c>pin</c>.</param>
/// <param name="Cid">Only this content, if it is defined.</param>
internal sealed record EventFilter(IReadOnlySet<string> Types, string? Owner = null, Cid Cid = default)
{
    /// <summary>The source of the names of the peers of a move; null if their IDs are enough.</summary>
    public MetricCache? PeerNames { get; init; }

    /// <summary>Whether the reader wants events for which copies must be counted.</summary>
    public bool NeedsCopies =>
        Types.Overlaps([EventTypes.PinReplicated, EventTypes.PinFailed, EventTypes.PinDegraded, EventTypes.PinHealed]);

    /// <summary>Returns the filter for a caller of the API. An administrator who names no type also gets the audit events.</summary>
    /// <exception cref="ClusterException">Another caller has named audit events.</exception>
    public static EventFilter Create(PinScope scope, IReadOnlyCollection<string> names, Cid cid)
    {
        var types = EventTypes.Select(names);
        if (!scope.MayWritePinset && types.Overlaps(AuditTypes.All))
            throw new ClusterException(ClusterErrorKind.Denied, $"{Denials.Forbidden}only administrators see audit events");
        return new(scope.MayWritePinset && names.Count == 0 ? types.Concat(AuditTypes.All).ToHashSet() : types, scope.Owner, cid);
    }

    /// <summary>Returns the users with the role <c>pin</c> to whom <see cref="Apply"/> may show an entry, unless it is a reset.</summary>
    public static IEnumerable<string> ListOwners(in JournalEntry entry, StateSnapshot snapshot)
    {
        if (entry.Kind != JournalKind.Observed)
            return entry.Owner.Length > 0 ? [entry.Owner] : [];
        var message = Event.Parser.ParseFrom(entry.Body.Span);
        if (message.Site.Length > 0)
            return message.Owner.Length > 0 ? [message.Owner] : [];
        return IsOfPin(message) ? snapshot.Owned.GetOwners(Cid.Parse(message.Cid)) : [];
    }

    /// <summary>Returns the event of an entry; null if it is not for this reader.</summary>
    public Event? Apply(in JournalEntry entry, PinStore state)
    {
        if (Owner is not null && IsOfNamesake(entry, Owner, state.Access.Current))
            return null;
        var message = entry.Kind switch
        {
            JournalKind.Replaced => new Event { Type = EventTypes.Reset, Reason = "the pinset of this peer was replaced" },
            JournalKind.Audited => AuditEvents.Create(entry) is { } audit && IsSelected(audit) ? audit : null,
            JournalKind.Observed => ReadObservation(entry, state),
            JournalKind.Confirmed => entry.Owner == (Owner ?? string.Empty) ? ReadObservation(entry, state) : null,
            _ => Owner is null || entry.Owner == Owner ? ReadChange(entry) : null,
        };
        if (message is null)
            return null;
        (message.Id, message.EventTime) = (entry.Position.ToString(), entry.Time.ToTimestamp());
        if (message.Author.Length > 0 && entry.Kind is not (JournalKind.Observed or JournalKind.Confirmed))
            message.AuthorKeyId = KeyAttribution.Read(entry);
        if (message.Reason.Length > 0)
            message.ErrorCause = OlderPeerErrors.RecognizeStatus(message.Reason).ToName();
        return PeerNames is null ? message : message.WithPeerNames(PeerNames);
    }

    /// <summary>Returns whether an entry is about a removed user who had the same name as the reader.</summary>
    /// <remarks>A peer that was down dates its entries to its return, so after a namesake the age of their subject decides too.</remarks>
    private static bool IsOfNamesake(in JournalEntry entry, string name, AccessList access)
    {
        if (entry.Kind == JournalKind.Replaced || !access.Users.TryGetValue(name, out var user))
            return false;
        return entry.Time < user.Created || (!user.AdoptsPins
            && (user.FollowsNamesake || access.Removals.Values.Any(removal => removal.User == name))
            && ReadSubjectDate(entry) < user.Created);
    }

    /// <summary>Returns the time since which the request or the site's version in an entry is its owner's; null for others.</summary>
    /// <remarks>If an earlier release has not recorded that time, the date of the pin stands for it, which has whole seconds.</remarks>
    private static DateTimeOffset? ReadSubjectDate(in JournalEntry entry) => entry.Kind switch
    {
        JournalKind.RequestAdded or JournalKind.RequestUpdated or JournalKind.RequestRemoved or JournalKind.RequestFailed =>
            OwnershipDate.Read(entry) ?? PinRecord.Read(entry.Body.Span).Timestamp.ToDateTimeOffset().AddSeconds(1),
        JournalKind.Observed when Event.Parser.ParseFrom(entry.Body.Span) is { Site.Length: > 0, EventTime: { } made } =>
            made.ToDateTimeOffset(),
        _ => null,
    };

    private static bool IsOfPin(Event message) => message.Type.StartsWith("pin.", StringComparison.Ordinal);

    private bool IsSelected(Event message) => Types.Contains(message.Type) && (!Cid.IsDefined || message.Cid == Cid.ToString());

    private Event? ReadChange(in JournalEntry entry)
    {
        var (type, change) = entry.Kind switch
        {
            JournalKind.Added => (EventTypes.PinAdded, "new"),
            JournalKind.Updated or JournalKind.Recomputed => (EventTypes.PinAdded, "options"),
            JournalKind.Moved => (EventTypes.PinAdded, "allocations"),
            JournalKind.Removed => (EventTypes.PinRemoved, ""),
            JournalKind.RequestAdded => Owner is null ? (EventTypes.RequestAdded, "") : (EventTypes.PinAdded, "new"),
            JournalKind.RequestUpdated => (Owner is null ? EventTypes.RequestAdded : EventTypes.PinAdded, "options"),
            JournalKind.RequestRemoved => (Owner is null ? EventTypes.RequestRemoved : EventTypes.PinRemoved, ""),
            JournalKind.RequestFailed => (Owner is null ? EventTypes.RequestFailed : EventTypes.PinFailed, ""),
            _ => ("", ""),
        };
        if (!Types.Contains(type) || (Cid.IsDefined && !new PinRecordView(entry.Body.Span).Cid.SequenceEqual(Cid.Bytes)))
            return null;
        var pin = PinRecord.Read(entry.Body.Span);
        var author = entry.Kind switch
        {
            JournalKind.Added or JournalKind.Updated or JournalKind.RequestAdded or JournalKind.RequestUpdated => pin.Author,
            JournalKind.Removed or JournalKind.RequestRemoved => pin.RemovedBy,
            _ => string.Empty,
        };
        var message = new Event { Type = type, Change = change, Author = author, Owner = entry.Owner, Reason = entry.Reason };
        return message.WithPin(pin).WithCause(entry, pin);
    }

    private Event? ReadObservation(in JournalEntry entry, PinStore state)
    {
        var message = Event.Parser.ParseFrom(entry.Body.Span);
        if (!IsSelected(message))
            return null;
        if (Owner is null)
            return message;
        if (message.Site.Length > 0)
            return message.Owner == Owner ? message : null;
        if (!IsOfPin(message))
            return null;

        // Labels and earlier events of the shared pin would reveal other users.
        using var snapshot = state.CreateSnapshot();
        message.Owner = Owner;
        var cid = Cid.Parse(message.Cid);
        var time = entry.Time;
        return snapshot.Owned.Find(Owner, cid) is { } own
            && (entry.Owner == Owner || snapshot.Owned.ListRequests(Owner, cid).Any(request => message.Follows(request, time)))
            ? message.WithPin(own)
            : null;
    }
}
