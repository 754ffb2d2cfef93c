using Cluster.Consensus.Events;
using Cluster.Contracts.Api.V1;
using Cluster.Pinset;

namespace Cluster.Consensus.Tests.Events;

internal static class EventReader
{
    /// <summary>Returns the events from a cursor to the end of the journal.</summary>
    public static List<Event> ReadEvents(this PinStore state, EventFilter filter, string cursor = "oldest")
    {
        using var index = new OwnerEventIndex(state);
        var feed = new EventFeed(state, new(state, TimeProvider.System), index, TimeProvider.System);
        var events = new List<Event>();
        for (var position = feed.Locate(cursor); position != state.Journal.End;)
        {
            (var items, position) = feed.Read(position, filter);
            events.AddRange(items.Select(item => item.Event));
        }

        return events;
    }
}
