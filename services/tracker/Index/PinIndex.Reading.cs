using Cluster.Storage;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    /// <inheritdoc/>
    public IReadOnlyList<TrackedPin> DueForRetry(DateTimeOffset now, int limit)
    {
        if (_nextRetry is null || _nextRetry > now)
            return [];
        Commit();
        var due = new List<TrackedPin>();

        // Not from the first key: the deleted keys of all earlier retries would be walked each time.
        var start = IndexKeys.Retry(stackalloc byte[IndexKeys.RetryPrefixLength], _nextRetry.Value, default);
        using (var cursor = _database.CreateCursor(CursorRange.FromRange(start, KeyRange.EndOfPrefix(IndexKeys.Retries))))
        {
            while (due.Count < limit && cursor.MoveNext() && IndexKeys.RetryTime(cursor.Key) <= now)
            {
                var cid = Cid.FromBytes(cursor.Key[IndexKeys.RetryPrefixLength..]);
                if (TryGetCommitted(cid, out var pin))
                    due.Add(pin);
            }

            // Due items are checked again, in case the caller did not handle them.
            _nextRetry = due.Count > 0 ? due[0].RetryAt : cursor.IsValid ? IndexKeys.RetryTime(cursor.Key) : null;
        }

        return due;
    }

    /// <inheritdoc/>
    public IReadOnlyList<TrackedPin> Page(Cid? after, int limit)
    {
        Commit();
        using var reader = new PinIndexReader(_database, null, after);
        return ReadPage(reader, limit);
    }

    /// <inheritdoc/>
    public IReadOnlyList<TrackedPin> Page(TrackedPinState state, Cid? after, int limit)
    {
        if (Count(state) == 0)
            return [];
        Commit();
        using var reader = new PinIndexReader(_database, [state], after);
        return ReadPage(reader, limit);
    }

    /// <summary>
    /// Reads the rows of some states (null: of all) in the order of their CIDs, as they are committed now. For any thread, but only
    /// one; the reader must be disposed before the index.
    /// </summary>
    public PinIndexReader Read(IReadOnlyCollection<TrackedPinState>? states)
    {
        if (states is not null)
        {
            // Picking rows by a list of CIDs costs about twice as much a row as walking over all of them.
            var wanted = states.Sum(Count);
            if (wanted * 2 > Total)
                return new PinIndexReader(_database, null, null, states);
        }

        return new PinIndexReader(_database, states, null);
    }

    /// <summary>The same after a CID. Empty lists are skipped, because their deleted keys are slow to walk.</summary>
    public PinIndexReader Read(IEnumerable<TrackedPinState> states, Cid? after) => new(_database, [.. states.Where(state => Count(state) > 0)], after);

    /// <summary>Reads all committed rows after a CID.</summary>
    public PinIndexReader ReadAll(Cid? after) => new(_database, null, after);

    private static List<TrackedPin> ReadPage(PinIndexReader reader, int limit)
    {
        var page = new List<TrackedPin>();
        while (page.Count < limit && reader.MoveNext())
            page.Add(reader.Current);
        return page;
    }

    private DateTimeOffset? FirstRetry()
    {
        using var cursor = _database.CreateCursor(CursorRange.Prefix(IndexKeys.Retries));
        return cursor.MoveNext() ? IndexKeys.RetryTime(cursor.Key) : null;
    }
}
