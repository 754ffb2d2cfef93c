using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Pinset;
using Cluster.Pinset.Journal;
using Google.Protobuf.WellKnownTypes;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Events;

/// <summary>Events with their entries, and the position after them.</summary>
internal sealed record EventPage(List<(Event Event, JournalEntry Entry)> Items, JournalPosition Position);

/// <summary>The one source of events for watchers, Dapr and webhooks. A reader costs one page of memory. Thread-safe.</summary>
internal sealed class EventFeed(PinStore state, CopyDemand demand, TimeProvider timeProvider)
{
    private const string Oldest = "oldest";

    /// <summary>A reader whose filter passes nothing gets a new cursor after so many bytes, before its own is trimmed away.</summary>
    private const ulong MaxSkippedBytes = 1 << 20;

    /// <summary>Returns the next page after a position. It starts with a reset if the journal does not have the position.</summary>
    public EventPage Read(JournalPosition position, EventFilter filter)
    {
        var items = new List<(Event, JournalEntry)>();
        if (!state.Journal.TryReadAfter(position, out var entries))
        {
            position = entries.Count > 0 ? GetPlaceBefore(entries[0]) : state.Journal.End;
            var reset = new Event
            {
                Id = position.ToString(),
                Type = EventTypes.Reset,
                EventTime = timeProvider.GetUtcNow().ToTimestamp(),
                Reason = entries.Count > 0
                    ? "the events after the cursor are no longer kept"
                    : "the cursor is from another peer, or from before a restore",
            };
            items.Add((reset, new JournalEntry { Position = position }));
        }

        foreach (var entry in entries)
        {
            position = entry.Position;
            if (filter.Apply(entry, state) is { } message)
                items.Add((message, entry));
        }

        return new(items, position);
    }

    /// <summary>Returns an empty page at once, then pages until it is cancelled.</summary>
    public async IAsyncEnumerable<EventPage> WatchAsync(
        string cursor, EventFilter filter, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var position = Locate(cursor);
        using var interest = filter.NeedsCopies ? demand.Hold() : null;
        yield return new([], position);
        for (var sent = position; ; await state.Journal.WaitAsync(position, cancellationToken))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var page = Read(position, filter);
            position = page.Position;
            if (page.Items.Count == 0 && position.Offset - sent.Offset < MaxSkippedBytes)
                continue;
            sent = position;
            yield return page;
        }
    }

    /// <summary>Returns the position of a cursor.</summary>
    public JournalPosition Locate(string cursor) => cursor switch
    {
        "" => state.Journal.End,
        Oldest => state.Journal.TryReadAfter(default, out var entries) ? default : GetPlaceBefore(entries[0]),
        _ => JournalPosition.TryParse(cursor, out var position)
            ? position
            : throw new ClusterException(ClusterErrorKind.InvalidArgument, $"invalid cursor: give the ID of an event, or \"{Oldest}\""),
    };

    private static JournalPosition GetPlaceBefore(JournalEntry entry) => entry.Position with { Offset = entry.Position.Offset - 1 };
}
