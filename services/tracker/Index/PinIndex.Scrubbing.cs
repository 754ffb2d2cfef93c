using Cluster.Storage;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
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
        var end = IndexKeys.Scrub(new byte[IndexKeys.ScrubPrefixLength], new ScrubPosition(after.Queue + 1));
        var page = new List<TrackedPin>();
        using var cursor = _database.CreateCursor(CursorRange.FromRange(start, end));
        while (page.Count < limit && cursor.MoveNext())
        {
            if (TryGetCommitted(Cid.FromBytes(cursor.Key[IndexKeys.ScrubPrefixLength..]), out var pin))
                page.Add(pin);
        }

        return page;
    }

    private void ReplaceCopy(Span<byte> buffer, TrackedPin? before, TrackedPin? after)
    {
        Copies.Replace(before, after);
        if (before?.Verification is not null && after?.Verification is null)
            DeleteHash(before.Cid);
        if (before is not null && after is null)
            DeleteHeldCopy(before.Cid);
        var left = ScrubPosition.FromPin(before);
        var entered = ScrubPosition.FromPin(after);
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
