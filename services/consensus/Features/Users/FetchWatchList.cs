using Cluster.Model.PinningService;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Users;

/// <summary>
/// The fetches that may soon exceed a quota, which are measured between two passes over the whole queue. A pass is followed by a pause in
/// proportion to its time, and a fast fetch must not run unchecked because the queue is long or a pass was slow. Not thread-safe.
/// </summary>
/// <param name="capacity">The number of requests that the list holds.</param>
internal sealed class FetchWatchList(int capacity)
{
    private static readonly TimeSpan MaxNewAge = TimeSpan.FromMinutes(1);

    private readonly Dictionary<PinningRequestId, Urgency> _requests = [];

    private enum Urgency
    {
        /// <summary>It has received bytes since the last measurement.</summary>
        Growing,

        /// <summary>Another fetch of its owner has, and it may get that one's slot.</summary>
        Next,

        /// <summary>A fetch of its owner may not have had the time to receive any.</summary>
        New,
    }

    public void Clear() => _requests.Clear();

    /// <summary>Selects among requests whose holders have just reported. Call it before their sizes are stored.</summary>
    public void Add(PinStore state, PinningRequest[] requests, Dictionary<Cid, FetchState> fetches, DateTimeOffset now)
    {
        var users = state.Access.Current.Users;
        var limited = requests.Where(request => users.TryGetValue(request.Owner, out var user) && user.MaxBytes > 0
            && fetches.TryGetValue(request.Cid, out var fetch) && !fetch.HasCopy);
        foreach (var owned in limited.GroupBy(static request => request.Owner))
        {
            var isReceiving = owned.Any(IsGrowing);
            var hasNew = owned.Any(request => now - request.Id.Created.ToDateTimeOffset() < MaxNewAge);

            // The fetches of one user are judged together, because one of them may free the room that another needs.
            foreach (var request in owned.Where(_ => isReceiving || hasNew))
                _requests[request.Id] = IsGrowing(request) ? Urgency.Growing : isReceiving ? Urgency.Next : Urgency.New;
        }

        foreach (var (id, _) in _requests.OrderBy(static request => request.Value).Skip(capacity).ToList())
            _requests.Remove(id);

        bool IsGrowing(PinningRequest request) =>
            fetches[request.Cid].Bytes is > 0 and var bytes && bytes > state.Requests.GetTally(request.Cid).Size;
    }

    /// <summary>Returns the listed requests that are still being fetched.</summary>
    public PinningRequest[] Read(PinStore state)
    {
        using var snapshot = state.CreateSnapshot();
        return [.. _requests.Keys.Where(snapshot.Owned.IsFetching).Select(id => snapshot.Requests.FindRequest(id)!)];
    }
}
