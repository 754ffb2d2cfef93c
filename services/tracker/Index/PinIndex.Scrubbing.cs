using Cluster.Storage;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    private const int CopiesPerCommit = 4096;

    // False while an index without scrub queues is migrated. The stored totals mark the end of that.
    private readonly bool _hasCopyTotals;

    /// <inheritdoc/>
    public CopyTotals Copies { get; } = new();

    private static ReadOnlySpan<byte> CopyTotalsKey => "mcopies"u8;

    /// <inheritdoc/>
    public IReadOnlyList<TrackedPin> PageScrubQueue(ScrubPosition after, int limit)
    {
        if (Copies.GetCount(after.Queue) == 0)
            return [];
        byte[] start = [.. IndexKeys.Scrub(new byte[IndexKeys.Length(after.Cid)], after), 0];
        var end = IndexKeys.Scrub(new byte[IndexKeys.ScrubHead], new ScrubPosition(after.Queue + 1));
        var page = new List<TrackedPin>();
        using var cursor = _database.CreateCursor(CursorRange.FromRange(start, end));
        while (page.Count < limit && cursor.MoveNext())
        {
            if (TryGetCommitted(Cid.FromBytes(cursor.Key[IndexKeys.ScrubHead..]), out var pin))
                page.Add(pin);
        }

        return page;
    }

    /// <summary>Builds the scrub queues of an index that was written without them.</summary>
    private static void IndexCopies(Database database)
    {
        var index = new PinIndex(database);
        using var batch = index._batch;
        if (index._hasCopyTotals)
            return;
        using var reader = index.Read([TrackedPinState.Pinned, TrackedPinState.Retained]);
        for (var count = 1; reader.MoveNext(); count++)
        {
            var pin = reader.Current;
            index.ReplaceCopy(new byte[IndexKeys.Length(pin.Cid)], null, pin);
            if (count % CopiesPerCommit != 0)
                continue;
            database.Write(batch, Durability.Buffered);
            batch.Clear();
        }

        index.WriteCopyTotals();
        database.Write(batch, Durability.Buffered);
    }

    private void ReplaceCopy(Span<byte> buffer, TrackedPin? before, TrackedPin? after)
    {
        Copies.Replace(before, after);
        if (before?.Verification is not null && after?.Verification is null)
            DeleteHash(before.Cid);
        if (before is not null && after is null)
            DeleteHeldCopy(before.Cid);
        var (left, entered) = (ScrubPosition.FromPin(before), ScrubPosition.FromPin(after));
        if (left == entered)
            return;
        if (left is not null)
            _batch.Delete(IndexKeys.Scrub(buffer, left.Value));
        if (entered is not null)
            _batch.Put(IndexKeys.Scrub(buffer, entered.Value), default);
    }

    private void WriteCopyTotals() => _batch.Put(CopyTotalsKey, EncodeNumbers(Copies.Values));

    private bool TryReadCopyTotals()
    {
        if (_database.GetBytes(CopyTotalsKey) is not { } bytes)
            return Total == 0;
        for (var i = 0; i < Copies.Values.Length; i++)
            Copies.Values[i] = GetNumber(bytes, i);
        return true;
    }
}
