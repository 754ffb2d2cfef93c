using Cluster.Consensus.Search;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Pinset;
using Cluster.Pinset.Journal;

namespace Cluster.Consensus.Events;

/// <summary>Makes pages of past events. The size of the journal bounds the work for one, and a user's costs only its own entries.</summary>
internal static class EventLister
{
    private const int DefaultPageSize = 100;
    private const int MaxPageSize = 1000;
    private const int MaxPageBytes = 2 << 20;
    private const int MaxListedPerGroup = 10;

    /// <summary>Returns whether an event is one of those that come by the thousand.</summary>
    public static bool IsAboutPin(this Event message) =>
        message.Cid.Length > 0 && message.Job.Length == 0 && !AuditTypes.All.Contains(message.Type);

    /// <summary>Makes a page from all entries of the journal.</summary>
    public static ListEventsResponse List(
        PinStore state, ListEventsRequest request, EventFilter filter, CancellationToken cancellationToken) =>
        List(state, request, filter, state.Journal.End, state.Journal.ListBackFrom, cancellationToken);

    /// <summary>Makes a page. For a reader with the role <c>pin</c>, it reads only the entries that the index has for it.</summary>
    public static async Task<ListEventsResponse> ListAsync(
        PinStore state, OwnerEventIndex index, ListEventsRequest request, EventFilter filter, CancellationToken cancellationToken)
    {
        if (filter.Owner is not { } owner)
            return List(state, request, filter, cancellationToken);
        var end = await index.CatchUpAsync(cancellationToken);
        return List(state, request, filter, end, from => state.Journal.ListAt(index.ListBackFrom(owner, from)), cancellationToken);
    }

    private static IEnumerable<string> ListNames(Event message) => message.SourcePeers.Concat(message.TargetPeers)
        .Select(static peer => peer.Name).Concat([message.Name, message.Site, message.PeerName, message.User, message.Giver]);

    private static ListEventsResponse List(
        PinStore state,
        ListEventsRequest request,
        EventFilter filter,
        JournalPosition start,
        Func<JournalPosition, IEnumerable<JournalEntry>> listBackFrom,
        CancellationToken cancellationToken)
    {
        if (request.PageSize < 0)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "page_size must not be negative");
        if (request.PageToken.Length > 0 && !(JournalPosition.TryParse(request.PageToken, out start) && !state.Journal.IsForeign(start)))
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "invalid page_token: give a next_page_token of this peer");
        var size = request.PageSize == 0 ? DefaultPageSize : Math.Min(request.PageSize, MaxPageSize);
        var response = new ListEventsResponse { Cursor = start.ToString() };
        var groups = new Dictionary<(string Type, string Change, string Author, string KeyId, long Minute), (int Count, Event Last)>();
        var bytes = 0;
        var matchesName = NameFilter.Create(request.Name);
        var matchesCid = NameFilter.CreateForCids(request.Name);
        foreach (var entry in listBackFrom(start))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (filter.Apply(entry, state) is not { } message || (request.Author.Length > 0 && message.Author != request.Author))
                continue;
            if (request.Name.Length > 0 && !ListNames(message).Any(matchesName) && !matchesCid(message.Cid))
                continue;
            var key = (message.Type, message.Change, message.Author, message.AuthorKeyId, message.EventTime.Seconds / 60);
            var group = groups.GetValueOrDefault(key);
            if (request.Group && message.IsAboutPin() && group.Count == MaxListedPerGroup)
            {
                group.Last.SimilarCount++;
                continue;
            }

            if (response.Events.Count == size || bytes >= MaxPageBytes)
            {
                response.NextPageToken = message.Id;
                break;
            }

            groups[key] = (group.Count + 1, message);
            bytes += message.CalculateSize();
            response.Events.Add(message);
        }

        return response;
    }
}
