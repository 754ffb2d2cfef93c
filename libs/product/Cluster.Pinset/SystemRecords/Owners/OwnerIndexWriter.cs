using System.Buffers.Binary;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.History;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.Search;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Writes the rows of <see cref="OwnerKeys"/> into one batch, for each request at most once. Not thread-safe.</summary>
/// <param name="database">The rows before the batch.</param>
/// <param name="batch">The batch.</param>
/// <param name="generation">The generation of the keys.</param>
/// <param name="getTally">Returns the tally of a content, which has its size.</param>
internal sealed class OwnerIndexWriter(Database database, WriteBatch batch, byte generation, Func<Cid, RequestTally> getTally)
{
    private const int RequestsPerBatch = 1000;
    private const long MaxNewSeconds = 300;

    private readonly KeyBuilder _key = new();
    private readonly Dictionary<string, OwnerUsage> _usage = [];
    private readonly ChargeWriter _charges = new(database, batch, generation);

    /// <summary>Builds the index from the stored requests and their tallies.</summary>
    public static void Rebuild(Database database, byte generation)
    {
        using var batch = new WriteBatch();
        batch.DeletePrefix(new KeyBuilder().Begin(generation, OwnerKeys.Kind).Span);
        database.Write(batch, Durability.Buffered);
        foreach (var page in ListOwned(database, generation).Chunk(RequestsPerBatch))
        {
            batch.Clear();
            var writer = CreateOnStoredTallies(database, batch, generation);
            foreach (var request in page)
                writer.Apply(new RequestChange(null, request), DateTimeOffset.MaxValue, isNewContent: false);
            writer.Finish();
            database.Write(batch, Durability.Buffered);
        }
    }

    /// <summary>Creates a writer for a batch that changes no request.</summary>
    public static OwnerIndexWriter CreateOnStoredTallies(Database database, WriteBatch batch, byte generation) =>
        new(database, batch, generation, content => RequestTally.Read(database, generation, content.Bytes));

    /// <summary>Returns the size that an older version has measured for the content of a request; 0 if there is none.</summary>
    public static long ReadOlderSize(Database database, byte generation, PinningRequest request)
    {
        if (request.Owner.Length == 0)
            return 0;
        using var row = database.Get(new KeyBuilder().GetRow(generation, request));
        return row.Found && row.Span.Length == sizeof(long) ? request.GetOwnSize(BinaryPrimitives.ReadInt64LittleEndian(row.Span)) : 0;
    }

    /// <summary>Writes the change of one request.</summary>
    /// <param name="change">The change.</param>
    /// <param name="now">The current time. Only the fetch of a request that is new by it can be given up.</param>
    /// <param name="isNewContent">Whether the content is known to have no charge yet, which saves a read.</param>
    public void Apply(RequestChange change, DateTimeOffset now, bool isNewContent)
    {
        var (before, after) = change;
        var continues = before is not null && after is not null && before.Owner == after.Owner && before.HeldCid == after.HeldCid
            && (before.IsHandedOver || !after.IsHandedOver);
        if (before is { Owner.Length: > 0 })
        {
            WriteRows(before, -1, isNewContent);
            if (!continues)
            {
                batch.Delete(GetQueueKey(SizeQueue.Fetching, before));
                batch.Delete(GetQueueKey(SizeQueue.Unmeasured, before));
            }
        }

        if (after is not { Owner.Length: > 0 })
            return;
        WriteRows(after, 1, isNewContent);

        // The limits of a user do not end a fetch that was handed over to it.
        var isNew = now.ToUnixTimeSeconds() - after.Id.Created.UnixSeconds < MaxNewSeconds && !after.IsHandedOver;
        if (continues || after.Failure.Length > 0 || getTally(after.Cid).IsSizeFinal)
            return;

        var mark = isNew && IsOriginal(after, change.Author) ? OwnerKeys.FirstFetchMark : default;
        batch.Put(GetQueueKey(isNew ? SizeQueue.Fetching : SizeQueue.Unmeasured, after), mark);
    }

    /// <summary>Marks a request that has reached this peer late as a first fetch, unless it was restored or has left the queues.</summary>
    public void MarkFirstFetch(PinningRequest request, string author)
    {
        var isQueued = database.Contains(GetQueueKey(SizeQueue.Unmeasured, request))
            || database.Contains(GetQueueKey(SizeQueue.Fetching, request));
        if (!isQueued || !IsOriginal(request, author))
            return;
        batch.Delete(GetQueueKey(SizeQueue.Unmeasured, request));
        batch.Put(GetQueueKey(SizeQueue.Fetching, request), OwnerKeys.FirstFetchMark);
    }

    /// <summary>Moves a request to another queue, unless it has left its queue meanwhile.</summary>
    public void Move(PinningRequest request, SizeQueue from, SizeQueue to)
    {
        if (to == from || !database.Contains(GetQueueKey(from, request)))
            return;
        batch.Delete(GetQueueKey(from, request));
        if (to != SizeQueue.None)
            batch.Put(GetQueueKey(to, request), default);
    }

    /// <summary>Stores the size of a content, and charges it to every user who keeps that. At most once for each content.</summary>
    public void Measure(Cid content, long size, bool isFinal)
    {
        var tally = getTally(content);
        if (tally.Count == 0 || tally.IsSizeFinal || size <= (isFinal ? 0 : tally.Size))
            return;
        (tally with { Size = size, IsSizeFinal = isFinal }).Write(batch, generation, content.Bytes);
        _charges.Measure(content, size, isFinal);
    }

    /// <inheritdoc cref="ChargeWriter.Compare"/>
    public void Compare(Cid content, string owner, Comparison comparison) => _charges.Compare(content, owner, comparison);

    /// <summary>Adds the charges and the totals to the batch.</summary>
    public void Finish()
    {
        foreach (var (owner, bytes) in _charges.Finish())
            _usage[owner] = GetUsage(owner).Add(0, bytes);
        foreach (var (owner, usage) in _usage)
            usage.Write(batch, generation, owner);
    }

    /// <summary>Lists the stored requests that have an owner.</summary>
    internal static IEnumerable<PinningRequest> ListOwned(Database database, byte generation)
    {
        var range = CursorRange.Prefix(new KeyBuilder().Begin(generation, RequestKeys.Requests).Span);
        using var rows = database.CreateCursor(range, fillCache: false);
        while (rows.MoveNext())
        {
            if (PinningRequest.TryFromPin(PinRecord.Read(rows.Value), out var request) && request!.Owner.Length > 0)
                yield return request;
        }
    }

    /// <summary>A restored request returns with its ID, and may have had a copy before its removal.</summary>
    private bool IsOriginal(PinningRequest request, string? author) =>
        author == request.Owner && !request.IsHandedOver && !RequestHistory.Contains(database, request);

    /// <summary>Adds (1) or removes (-1) a request.</summary>
    private void WriteRows(PinningRequest request, int change, bool isNewContent)
    {
        var isReplaced = request.AwaitsSuccessor();
        _usage[request.Owner] = GetUsage(request.Owner).Add(request.IsHidden ? 0 : change, 0, isReplaced ? change : 0);
        if (request.Failure.Length == 0 && change > 0)
            _charges.Add(request, getTally(request.Cid), isNewContent);
        else if (request.Failure.Length == 0)
            _charges.Remove(request);
        if (!request.ExpireAt.IsZero)
            Write(_key.BeginExpiry(generation).AddTime(request.ExpireAt.UnixSeconds).AddId(request.Id).Span, change);
        if (request.IsHidden)
            return;
        Write(_key.GetRow(generation, request), change);
        var pin = request.ToOwnedPin(null);
        foreach (var index in (ReadOnlySpan<PinIndex>)[PinIndex.ByCreation, PinIndex.ByName, PinIndex.ByExpiry])
        {
            if (index.AddKey(index.BeginOwned(_key, generation, request.Owner), pin) is { } key)
                Write(key.AddId(request.Id).Span, change);
        }
    }

    private void Write(ReadOnlySpan<byte> key, int change)
    {
        if (change > 0)
            batch.Put(key, default);
        else
            batch.Delete(key);
    }

    private OwnerUsage GetUsage(string owner) =>
        _usage.TryGetValue(owner, out var usage) ? usage : OwnerUsage.Read(database, generation, owner);

    private ReadOnlySpan<byte> GetQueueKey(SizeQueue queue, PinningRequest request) =>
        _key.BeginQueue(generation, queue).AddId(request.Id).Span;
}
