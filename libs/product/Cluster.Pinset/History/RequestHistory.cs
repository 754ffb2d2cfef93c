using System.Buffers.Binary;
using System.Text;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.History;

/// <summary>
/// The removed requests, for <see cref="PinStoreOptions.HistoryTtl"/>, so that a restore can give content back to its owners. They are
/// kept apart from the removed pins, because a request can end long before its pin does, or without it. Thread-safe.
/// </summary>
public sealed class RequestHistory(PinStore store)
{
    private const int MaxPageRows = 1000;
    private const int TimeKeyLength = 2 + sizeof(long);

    private long NowTicks => store.Options.TimeProvider.GetUtcNow().UtcTicks;

    private long OldestTicks => NowTicks - store.Options.HistoryTtl.Ticks;

    /// <summary>Returns the requests for a content that were removed within a time. They may have been made again since.</summary>
    public IReadOnlyList<RemovedRequest> Find(Cid content, TimeSpan maxAge)
    {
        var (found, oldest) = (new List<RemovedRequest>(), Math.Max(OldestTicks, NowTicks - maxAge.Ticks));
        using var rows = store.Database.CreateCursor(CursorRange.Prefix(BeginKey(content).Span), fillCache: false);
        while (rows.MoveNext())
        {
            var ticks = BinaryPrimitives.ReadInt64BigEndian(rows.Value);
            if (ticks >= oldest && PinRecord.Read(rows.Value[sizeof(long)..]) is var entry
                && PinningRequest.TryFromPin(entry, out var request))
            {
                found.Add(new RemovedRequest(request!, new DateTimeOffset(ticks, TimeSpan.Zero)) { RemovedBy = entry.RemovedBy });
            }
        }

        return found;
    }

    /// <summary>Returns false if the history has no request of a user. No index has the owners, so a long history gives true.</summary>
    public bool MayHaveOwner(string owner)
    {
        const int MaxRows = 50_000;
        var name = Encoding.UTF8.GetBytes(owner);
        using var rows = store.Database.CreateCursor(CursorRange.Prefix(StateKeys.RequestHistory), fillCache: false);
        for (var count = 0; rows.MoveNext(); count++)
        {
            if (count == MaxRows || (rows.Value.IndexOf(name) >= 0
                && PinningRequest.TryFromPin(PinRecord.Read(rows.Value[sizeof(long)..]), out var request) && request!.Owner == owner))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Lists in pages the times at which contents have lost requests. Each pair comes once, and a page may be empty.</summary>
    /// <param name="maxAge">Maximum age of the removals.</param>
    /// <param name="after">The last pair of an earlier list, which this one continues. An undefined CID precedes all of its time.</param>
    /// <param name="newestFirst">Whether to begin with the newest removal.</param>
    public IEnumerable<IReadOnlyList<(DateTimeOffset Time, Cid Content)>> ListContents(
        TimeSpan maxAge, (DateTimeOffset Time, Cid Cid)? after = null, bool newestFirst = false)
    {
        var (start, end) = (GetTimeKey(Math.Max(OldestTicks, NowTicks - maxAge.Ticks)), GetTimeKey(NowTicks + 1));
        if (after is var (time, cid))
        {
            byte[] bound = [.. GetTimeKey(time.UtcTicks), .. cid.IsDefined ? BeginKey(cid).Span : []];
            if (newestFirst)
                end = bound;
            else if (bound.AsSpan().SequenceCompareTo(start) > 0)
                start = cid.IsDefined ? KeyRange.EndOfPrefix(bound)! : bound;
        }

        (DateTimeOffset, Cid) last = default;
        foreach (var keys in ListTimeKeys(start, end, newestFirst))
        {
            var pairs = keys.ConvertAll(key => (GetTime(key), GetContent(key)));
            yield return [.. pairs.Distinct().Except([last])];
            last = pairs[^1];
        }
    }

    /// <summary>Adds the requests that a transaction removes to its batch, except those that a restore must not bring back.</summary>
    internal void Add(WriteBatch batch, IReadOnlyCollection<RequestChange> changes, DateTimeOffset removedAt)
    {
        HashSet<(string, Cid)>? kept = null;
        foreach (var change in changes)
        {
            if (change is not { Before: { } before, After: null })
                continue;

            // A request that gives way to another one of its owner for the same content has not been lost.
            kept ??= [.. changes.Where(each => each.After is not null).Select(each => (each.After!.Owner, each.After.Cid))];
            if (!kept.Contains((before.Owner, before.Cid)))
                Add(batch, before, removedAt, change.Author);
        }
    }

    /// <summary>Adds one removed request to a batch, unless it had failed or only kept a version or a piece of an upload.</summary>
    internal void Add(WriteBatch batch, PinningRequest request, DateTimeOffset removedAt, string? remover = null)
    {
        if (store.Options.HistoryTtl <= TimeSpan.Zero || request.Failure.Length > 0 || !request.IsRestorable())
            return;
        var key = BeginKey(request.Cid).AddId(request.Id).Span;
        var time = GetTimeKey(removedAt.UtcTicks);
        batch.Put([.. time, .. key], default);
        batch.Put(key, [.. time.AsSpan(2), .. PinRecord.WithRemover(PinRecord.ToBytes(request.ToPin()), remover ?? string.Empty)]);
    }

    internal void Forget(WriteBatch batch, Cid content)
    {
        using var rows = store.Database.CreateCursor(CursorRange.Prefix(BeginKey(content).Span), fillCache: false);
        while (rows.MoveNext())
            batch.Delete(rows.Key);
    }

    /// <summary>Deletes the removals that are too old.</summary>
    internal void Trim(CancellationToken cancellationToken)
    {
        var old = ListTimeKeys(GetTimeKey(0), GetTimeKey(OldestTicks), newestFirst: false);
        foreach (var page in old.TakeWhile(_ => !cancellationToken.IsCancellationRequested))
        {
            using var batch = new WriteBatch();

            // A request must not be removed again between the read of its row and the deletion.
            lock (store.WriteLock)
            {
                foreach (var timeKey in page)
                {
                    batch.Delete(timeKey);
                    var key = timeKey.AsSpan(TimeKeyLength);
                    if (store.Database.GetBytes(key).AsSpan().StartsWith(timeKey.AsSpan(2, sizeof(long))))
                        batch.Delete(key);
                }

                store.Database.Write(batch, Durability.Buffered);
            }
        }
    }

    /// <summary>Returns whether a request has been removed before.</summary>
    internal static bool Contains(Database database, PinningRequest request) =>
        database.Contains(BeginKey(request.Cid).AddId(request.Id).Span);

    private static KeyBuilder BeginKey(Cid content) => new KeyBuilder().Add(StateKeys.RequestHistory).AddContent(content.Bytes);

    private static byte[] GetTimeKey(long ticks) =>
        new KeyBuilder().Add(StateKeys.RequestHistoryByTime).AddNumber((ulong)Math.Max(0, ticks)).Span.ToArray();

    private static DateTimeOffset GetTime(byte[] timeKey) => new(BinaryPrimitives.ReadInt64BigEndian(timeKey.AsSpan(2)), TimeSpan.Zero);

    // The row's key follows the time: its prefix, the length of the CID, the CID and the ID of the request.
    private static Cid GetContent(byte[] timeKey) => Cid.FromBytes(timeKey.AsSpan()[(TimeKeyLength + 4)..^PinningRequestId.Size]);

    /// <summary>Lists the time keys of a range in pages. No cursor stays open between two pages.</summary>
    private IEnumerable<List<byte[]>> ListTimeKeys(byte[] start, byte[] end, bool newestFirst)
    {
        while (start.AsSpan().SequenceCompareTo(end) < 0)
        {
            var page = new List<byte[]>();
            using (var rows = store.Database.CreateCursor(CursorRange.FromRange(start, end), fillCache: false))
            {
                while (page.Count < MaxPageRows && (newestFirst ? rows.MovePrevious() : rows.MoveNext()))
                    page.Add(rows.Key.ToArray());
            }

            if (page.Count == 0)
                yield break;
            (start, end) = newestFirst ? (start, page[^1]) : ((byte[])[.. page[^1], 0], end);
            yield return page;
        }
    }
}
