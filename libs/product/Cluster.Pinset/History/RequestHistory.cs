using System.Buffers.Binary;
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
            if (ticks >= oldest && PinningRequest.TryFromPin(PinRecord.Read(rows.Value[sizeof(long)..]), out var request))
                found.Add(new RemovedRequest(request!, new DateTimeOffset(ticks, TimeSpan.Zero)));
        }

        return found;
    }

    /// <summary>Lists in pages the contents that have lost a request within a time. A content may be on several pages.</summary>
    public IEnumerable<IReadOnlyList<Cid>> ListContents(TimeSpan maxAge) =>
        ListTimeKeys(Math.Max(OldestTicks, NowTicks - maxAge.Ticks), NowTicks + 1)
            .Select(page => page.Select(GetContent).Distinct().ToArray());

    /// <summary>Adds the requests that a transaction removes to its batch, except those that a restore must not bring back.</summary>
    internal void Add(WriteBatch batch, IReadOnlyCollection<RequestChange> changes, DateTimeOffset removedAt)
    {
        HashSet<(string, Cid)>? kept = null;
        foreach (var (before, after) in changes)
        {
            if (before is null || after is not null)
                continue;

            // A request that gives way to another one of its owner for the same content has not been lost.
            kept ??= [.. changes.Where(each => each.After is not null).Select(each => (each.After!.Owner, each.After.Cid))];
            if (!kept.Contains((before.Owner, before.Cid)))
                Add(batch, before, removedAt);
        }
    }

    /// <summary>Adds one removed request to a batch, unless it had failed or only kept a version or a piece of an upload.</summary>
    internal void Add(WriteBatch batch, PinningRequest request, DateTimeOffset removedAt)
    {
        if (store.Options.HistoryTtl <= TimeSpan.Zero || request.Failure.Length > 0 || !request.IsRestorable())
            return;
        var key = BeginKey(request.Cid).AddId(request.Id).Span;
        var time = GetTimeKey(removedAt.UtcTicks);
        batch.Put([.. time, .. key], default);
        batch.Put(key, [.. time.AsSpan(2), .. PinRecord.ToBytes(request.ToPin())]);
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
        foreach (var page in ListTimeKeys(0, OldestTicks).TakeWhile(_ => !cancellationToken.IsCancellationRequested))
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

    private static KeyBuilder BeginKey(Cid content) => new KeyBuilder().Add(StateKeys.RequestHistory).AddContent(content.Bytes);

    private static byte[] GetTimeKey(long ticks) =>
        new KeyBuilder().Add(StateKeys.RequestHistoryByTime).AddNumber((ulong)Math.Max(0, ticks)).Span.ToArray();

    // The row's key follows the time: its prefix, the length of the CID, the CID and the ID of the request.
    private static Cid GetContent(byte[] timeKey) => Cid.FromBytes(timeKey.AsSpan()[(TimeKeyLength + 4)..^PinningRequestId.Size]);

    /// <summary>Lists the time keys of a range in pages. No cursor stays open between two pages.</summary>
    private IEnumerable<List<byte[]>> ListTimeKeys(long startTicks, long endTicks)
    {
        var (start, end) = (GetTimeKey(startTicks), GetTimeKey(endTicks));
        while (start.AsSpan().SequenceCompareTo(end) < 0)
        {
            var page = new List<byte[]>();
            using (var rows = store.Database.CreateCursor(CursorRange.FromRange(start, end), fillCache: false))
            {
                while (page.Count < MaxPageRows && rows.MoveNext())
                    page.Add(rows.Key.ToArray());
            }

            if (page.Count == 0)
                yield break;
            start = [.. page[^1], 0];
            yield return page;
        }
    }
}
