using System.Buffers.Binary;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.Search;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Writes the rows of <see cref="OwnerKeys"/> into one batch, for each request at most once. Not thread-safe.</summary>
internal sealed class OwnerIndexWriter(Database database, WriteBatch batch, byte generation)
{
    private const int MaxBatchRows = 10_000;
    private const long MaxNewSeconds = 300;

    private readonly KeyBuilder _key = new();
    private readonly Dictionary<string, OwnerUsage> _usage = [];

    /// <summary>Builds the index from the stored requests.</summary>
    public static void Rebuild(Database database, byte generation)
    {
        using var batch = new WriteBatch();
        var writer = new OwnerIndexWriter(database, batch, generation);
        batch.DeletePrefix(new KeyBuilder().Begin(generation, OwnerKeys.Kind).Span);
        Flush();
        var range = CursorRange.Prefix(new KeyBuilder().Begin(generation, RequestKeys.Requests).Span);
        using var rows = database.CreateCursor(range, fillCache: false);
        while (rows.MoveNext())
        {
            if (PinningRequest.TryFromPin(PinRecord.Read(rows.Value), out var request) && request!.Owner.Length > 0)
                writer.Apply(new RequestChange(null, request), DateTimeOffset.MaxValue);
            if (batch.Count >= MaxBatchRows)
                Flush();
        }

        writer.Finish();
        Flush();

        void Flush()
        {
            database.Write(batch, Durability.Buffered);
            batch.Clear();
        }
    }

    public void Apply(RequestChange change, DateTimeOffset now)
    {
        var (before, after) = change;
        var continues = before is not null && after is not null && before.Owner == after.Owner && before.HeldCid == after.HeldCid;
        var size = 0L;
        if (before is { Owner.Length: > 0 })
        {
            size = ReadSize(before) ?? 0;
            batch.Delete(_key.GetRow(generation, before));
            WriteOrders(before, isPresent: false);
            Count(before.Owner, -1, -size);
            if (!before.ExpireAt.IsZero)
                batch.Delete(GetExpiryKey(before));
            if (!continues)
            {
                batch.Delete(GetQueueKey(SizeQueue.Fetching, before));
                batch.Delete(GetQueueKey(SizeQueue.Unmeasured, before));
            }
        }

        if (after is not { Owner.Length: > 0 })
            return;
        size = after.Failure.Length > 0 ? 0 : Math.Max(after.Size, continues ? size : after.RetainedSize);
        WriteSize(after, size);
        WriteOrders(after, isPresent: true);
        Count(after.Owner, 1, size);
        if (!after.ExpireAt.IsZero)
            batch.Put(GetExpiryKey(after), default);
        var isNew = now.ToUnixTimeSeconds() - after.Id.Created.UnixSeconds < MaxNewSeconds;
        if (!continues && after.Failure.Length == 0)
            batch.Put(GetQueueKey(isNew ? SizeQueue.Fetching : SizeQueue.Unmeasured, after), default);
    }

    /// <summary>Updates the size of a request and moves it, unless it has left its queue.</summary>
    public void Measure(PinningRequest request, long size, SizeQueue from, SizeQueue to)
    {
        if (!database.Contains(GetQueueKey(from, request)) || ReadSize(request) is not { } stored)
            return;

        // With a whole copy the replaced version goes.
        size = Math.Max(size, to == SizeQueue.None ? request.GetOwnSize(stored) : stored);
        if (size != stored)
        {
            WriteSize(request, size);
            Count(request.Owner, 0, size - stored);
        }

        if (to == from)
            return;
        batch.Delete(GetQueueKey(from, request));
        if (to != SizeQueue.None)
            batch.Put(GetQueueKey(to, request), default);
    }

    /// <summary>Adds the totals to the batch.</summary>
    public void Finish()
    {
        foreach (var (owner, usage) in _usage)
            usage.Write(batch, generation, owner);
    }

    private ReadOnlySpan<byte> GetQueueKey(SizeQueue queue, PinningRequest request) =>
        _key.BeginQueue(generation, queue).AddId(request.Id).Span;

    private ReadOnlySpan<byte> GetExpiryKey(PinningRequest request) =>
        _key.BeginExpiry(generation).AddTime(request.ExpireAt.UnixSeconds).AddId(request.Id).Span;

    private long? ReadSize(PinningRequest request)
    {
        using var row = database.Get(_key.GetRow(generation, request));
        return row.Found ? BinaryPrimitives.ReadInt64LittleEndian(row.Span) : null;
    }

    private void WriteOrders(PinningRequest request, bool isPresent)
    {
        var pin = request.ToOwnedPin(null);
        foreach (var index in (ReadOnlySpan<PinIndex>)[PinIndex.ByCreation, PinIndex.ByName, PinIndex.ByExpiry])
        {
            if (index.AddKey(index.BeginOwned(_key, generation, request.Owner), pin)?.AddId(request.Id) is not { } key)
                continue;
            if (isPresent)
                batch.Put(key.Span, default);
            else
                batch.Delete(key.Span);
        }
    }

    private void WriteSize(PinningRequest request, long size)
    {
        Span<byte> row = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(row, size);
        batch.Put(_key.GetRow(generation, request), row);
    }

    private void Count(string owner, long pins, long bytes) =>
        _usage[owner] = (_usage.TryGetValue(owner, out var usage) ? usage : OwnerUsage.Read(database, generation, owner)).Add(pins, bytes);
}
