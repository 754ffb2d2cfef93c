using System.Buffers.Binary;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.History;

/// <summary>
/// The last removed record of each CID, for <see cref="PinStoreOptions.HistoryTtl"/>. Unlike the change log it can be searched by CID,
/// and it outlives a replacement of the pinset. Thread-safe.
/// </summary>
public sealed class UnpinHistory
{
    private const int MaxPageRows = 1000;
    private const int MaxPageBytes = 256 << 10;
    private const int TimeKeyLength = 2 + sizeof(long);

    private readonly PinStore _store;

    internal UnpinHistory(PinStore store)
    {
        _store = store;
        Requests = new RequestHistory(store);
    }

    /// <summary>The removed requests. They are forgotten and trimmed together with the pins.</summary>
    public RequestHistory Requests { get; }

    private long NowTicks => _store.Options.TimeProvider.GetUtcNow().UtcTicks;

    private long OldestTicks => NowTicks - _store.Options.HistoryTtl.Ticks;

    /// <summary>Returns the last removal of a CID; null if none is kept or if the CID is in the pinset again.</summary>
    public RemovedPin? Find(Cid cid) =>
        _store.Database.GetBytes(GetKey(cid.Bytes)) is { } row && ReadTicks(row) >= OldestTicks && !_store.Contains(cid) ? Read(row) : null;

    /// <summary>Lists the removals up to now in pages, the oldest first. A page may be empty. The pinset may change meanwhile.</summary>
    /// <param name="maxAge">Maximum age of the removals.</param>
    /// <param name="after">The last removal of an earlier list, which this one continues.</param>
    public IEnumerable<IReadOnlyList<RemovedPin>> List(TimeSpan maxAge, (DateTimeOffset Time, Cid Cid)? after = null)
    {
        var first = after is var (time, cid) && time.UtcTicks >= Math.Max(OldestTicks, NowTicks - maxAge.Ticks)
            ? [.. GetTimeKey(time.UtcTicks, cid.Bytes), 0]
            : GetTimeKey(Math.Max(OldestTicks, NowTicks - maxAge.Ticks), []);
        var end = GetTimeKey(NowTicks + 1, []);
        return ListPages(first, end, newestFirst: false);
    }

    /// <summary>Lists the removals like <see cref="List"/>, but the newest first.</summary>
    /// <param name="maxAge">Maximum age of the removals.</param>
    /// <param name="after">The last removal of an earlier list, which this one continues with older ones.</param>
    public IEnumerable<IReadOnlyList<RemovedPin>> ListNewest(TimeSpan maxAge, (DateTimeOffset Time, Cid Cid)? after = null) => ListPages(
        GetTimeKey(Math.Max(OldestTicks, NowTicks - maxAge.Ticks), []),
        after is var (time, cid) ? GetTimeKey(time.UtcTicks, cid.Bytes) : GetTimeKey(NowTicks + 1, []),
        newestFirst: true);

    /// <summary>Drops the records of some CIDs, durably.</summary>
    public void Forget(IEnumerable<Cid> cids)
    {
        using var batch = new WriteBatch();
        foreach (var cid in cids)
        {
            batch.Delete(GetKey(cid.Bytes));
            Requests.Forget(batch, cid);
        }

        _store.Database.Write(batch, Durability.Synced);
    }

    /// <summary>Deletes the removals that are too old.</summary>
    public void Trim(CancellationToken cancellationToken)
    {
        Requests.Trim(cancellationToken);
        var end = GetTimeKey(OldestTicks, []);
        for (var start = GetTimeKey(0, []); start is not null && !cancellationToken.IsCancellationRequested;)
        {
            using var batch = new WriteBatch();

            // A CID must not be removed again between the read of its row and the deletion.
            lock (_store.WriteLock)
            {
                start = VisitPage(start, end, newestFirst: false, (key, row) =>
                {
                    batch.Delete(key);
                    if (row is not null)
                        batch.Delete(GetKey(key.AsSpan(TimeKeyLength)));
                });
                if (batch.Count > 0)
                    _store.Database.Write(batch, Durability.Buffered);
            }
        }
    }

    /// <summary>Returns whether a removal of a CID is stored, however old it is.</summary>
    internal bool HasRecord(Cid cid) => _store.Database.Contains(GetKey(cid.Bytes));

    /// <summary>Adds the removals of another database, durably. Of two removals of the same pin or request, the later one stays.</summary>
    internal void CopyFrom(Database source)
    {
        // The time keys come first, because a row without one would never be trimmed.
        Copy(StateKeys.HistoryByTime);
        Copy(StateKeys.RequestHistoryByTime);
        Copy(StateKeys.History);
        Copy(StateKeys.RequestHistory);

        void Copy(ReadOnlySpan<byte> prefix)
        {
            using var batch = new WriteBatch();
            using var rows = source.CreateCursor(CursorRange.Prefix(prefix), fillCache: false);
            while (rows.MoveNext())
            {
                if (rows.Value.IsEmpty || _store.Database.GetBytes(rows.Key) is not { } row || ReadTicks(row) < ReadTicks(rows.Value))
                    batch.Put(rows.Key, rows.Value);
                if (batch.SizeInBytes < MaxPageBytes)
                    continue;
                _store.Database.Write(batch, Durability.Buffered);
                batch.Clear();
            }

            _store.Database.Write(batch, Durability.Synced);
        }
    }

    /// <summary>Adds a record to the batch that removes it. Reads nothing: the time key of an earlier removal stays until a trim.</summary>
    internal void Add(WriteBatch batch, ReadOnlySpan<byte> cid, ReadOnlySpan<byte> record, DateTimeOffset removedAt)
    {
        // An older version has stored system records as pins. A restore must not bring back a revoked key.
        if (_store.Options.HistoryTtl <= TimeSpan.Zero || SystemRecordKinds.IsRecord(cid)
            || PinRecordView.IsPiece(record))
            return;
        var timeKey = GetTimeKey(removedAt.UtcTicks, cid);
        batch.Put(timeKey, default);
        batch.Put(GetKey(cid), [.. timeKey.AsSpan(2, sizeof(long)), .. record]);
    }

    private static byte[] GetKey(ReadOnlySpan<byte> cid) => [.. StateKeys.History, .. cid];

    private static byte[] GetTimeKey(long ticks, ReadOnlySpan<byte> cid)
    {
        Span<byte> time = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(time, Math.Max(0, ticks));
        return [.. StateKeys.HistoryByTime, .. time, .. cid];
    }

    private static long ReadTicks(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt64BigEndian(bytes);

    private static RemovedPin Read(byte[] row) => new(PinRecord.Read(row.AsSpan(sizeof(long))), new(ReadTicks(row), TimeSpan.Zero));

    private IEnumerable<IReadOnlyList<RemovedPin>> ListPages(byte[] start, byte[] end, bool newestFirst)
    {
        while (start.AsSpan().SequenceCompareTo(end) < 0)
        {
            var page = new List<RemovedPin>();
            var next = VisitPage(start, end, newestFirst, (key, row) =>
            {
                if (row is not null && !_store.Contains(Cid.FromBytes(key.AsSpan(TimeKeyLength))))
                    page.Add(Read(row));
            });
            yield return page;
            if (next is null)
                yield break;
            (start, end) = newestFirst ? (start, (byte[])[.. next, 0]) : (next, end);
        }
    }

    /// <summary>Visits time keys with their rows. The row is null if it was forgotten, or replaced by another removal.</summary>
    /// <returns>The first key of the next page; null at the end.</returns>
    private byte[]? VisitPage(byte[] start, byte[] end, bool newestFirst, Action<byte[], byte[]?> visit)
    {
        using var cursor = _store.Database.CreateCursor(CursorRange.FromRange(start, end), fillCache: false);
        for (var (rows, bytes) = (0, 0); newestFirst ? cursor.MovePrevious() : cursor.MoveNext(); rows++)
        {
            var key = cursor.Key.ToArray();
            if (rows == MaxPageRows || bytes >= MaxPageBytes)
                return key;
            var row = _store.Database.GetBytes(GetKey(key.AsSpan(TimeKeyLength)));
            bytes += row?.Length ?? 0;
            visit(key, row is not null && ReadTicks(row) == ReadTicks(key.AsSpan(2)) ? row : null);
        }

        return null;
    }
}
