using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Evidence;

/// <summary>
/// Chooses the copies that are checked once ahead of their turn, so that the connector's table of blocks has their rows before a collection
/// needs them. New copies join the routine queue at its end, so one stored position covers them too. Does no I/O. Not thread-safe.
/// </summary>
public sealed class FillQueue(IPinIndex index, SharedHashes shared, TrackerOptions settings)
{
    private const int PageSize = 256;

    private ScrubPosition? _after;

    /// <summary>Begins again if the connector has another table than before.</summary>
    public void SetTable(long tableId)
    {
        if (tableId != index.Scrubs.TableId)
            (index.Scrubs, _after) = (index.Scrubs with { TableId = tableId, FilledUpTo = 0 }, null);
    }

    /// <summary>Returns the next copy if one page has any, and whether there may be more. A copy is offered once in each process.</summary>
    public (Cid? Copy, bool HasMore) Take(DateTimeOffset now)
    {
        // New content is left alone until its uploads have ended and its blocks have reached the disk.
        var newest = (now - settings.RecentPinAge).UtcTicks;
        _after = _after?.Order <= newest ? _after : new(ScrubQueue.Routine, Math.Min(index.Scrubs.FilledUpTo, newest));
        if (index.Scrubs.FilledUpTo != _after.Value.Order)
            index.Scrubs = index.Scrubs with { FilledUpTo = _after.Value.Order };
        var page = index.PageScrubQueue(_after.Value, PageSize).TakeWhile(pin => ScrubPosition.FromPin(pin)?.Order <= newest).ToList();
        foreach (var pin in page)
        {
            _after = ScrubPosition.FromPin(pin);

            // A collection needs no row to know that such a copy has no further blocks.
            if (pin.MaxDepth != 0 && pin.Cid.Codec != Multicodec.Raw && !shared.HasRows(pin))
                return (pin.Cid, true);
        }

        return (null, page.Count == PageSize);
    }

    /// <summary>Offers the last copy again, because its check had no result.</summary>
    public void Repeat() => _after = _after is { } position ? position with { Cid = default } : null;
}
