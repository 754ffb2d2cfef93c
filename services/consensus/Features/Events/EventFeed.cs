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
internal sealed class EventFeed(PinStore state, CopyDemand demand, OwnerEventIndex index, TimeProvider timeProvider)
{
    private const string Oldest = "oldest";

    /// <summary>A reader whose filter passes nothing gets a new cursor after so many bytes, before its own is trimmed away.</summary>
    internal const ulong MaxSkippedBytes = 1 << 20;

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

    /// <summary>Returns the next page as <see cref="Read"/> does. For a user, it passes over the entries of others unread.</summary>
    public async ValueTask<EventPage> ReadAsync(JournalPosition position, EventFilter filter, CancellationToken cancellationToken)
    {
        if (filter.Owner is not { } owner)
            return Read(position, filter);
        await index.CatchUpAsync(cancellationToken);
        var (offsets, end) = index.ListAfter(owner, position);
        var items = new List<(Event, JournalEntry)>();
        var bytes = 0;
        var reached = position;
        foreach (var entry in state.Journal.ListAt(offsets).TakeWhile(_ => bytes < EventJournal.PageBytes))
        {
            bytes = bytes + entry.Body.Length;
            reached = entry.Position;
            if (filter.Apply(entry, state) is { } message)
                items.Add((message, entry));
        }

        // The position is checked last, because the journal may have been trimmed while the entries were read.
        if (!state.Journal.Contains(position))
            return Read(position, filter);
        return new(items, bytes < EventJournal.PageBytes ? end ?? reached : reached);
    }

    /// <summary>Completes when a reader may have something to read after a position, or needs a new cursor.</summary>
    public Task WaitAsync(JournalPosition position, EventFilter filter, CancellationToken cancellationToken) => filter.Owner is { } owner
        ? index.WaitForOwnerAsync(owner, position, cancellationToken)
        : state.Journal.WaitAsync(position, cancellationToken);

    /// <summary>Returns an empty page at once, then pages until it is cancelled.</summary>
    public async IAsyncEnumerable<EventPage> WatchAsync(
        string cursor, EventFilter filter, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var position = Locate(cursor);
        using var interest = filter.NeedsCopies ? demand.Register() : null;
        yield return new([], position);
        for (var sent = position; ; await WaitAsync(position, filter, cancellationToken))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var page = await ReadAsync(position, filter, cancellationToken);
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
