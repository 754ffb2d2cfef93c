using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Records;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Leads pins past a counter, reads the pages that it needs, and visits the selected pins.</summary>
internal sealed class CensusWalk(
    CopyCounter counter, ReportStreams streams, CensusQuery query, Func<PinCensus, ValueTask<bool>>? visit)
{
    /// <summary>Counts the pins of the second snapshot against reports of exceptions.</summary>
    public async Task<CensusSummary> CountAllAsync(
        StateSnapshot before, StateSnapshot after, Cid start, CancellationToken cancellationToken)
    {
        var isSameEpoch = before.Totals.Epoch.Span.SequenceEqual(after.Totals.Epoch.Span);
        var isUnchanged = isSameEpoch && before.Totals.Sequence == after.Totals.Sequence;
        using var pins = after.List(new PinFilter { After = start });
        while (pins.MoveNext())
        {
            cancellationToken.ThrowIfCancellationRequested();
            var isCovered = isUnchanged || (isSameEpoch && pins.Sequence <= before.Totals.Sequence)
                ? null
                : GetAllocationTest(before, pins.Current);
            PinCensus? selected;
            while (Count(pins.Record, isCovered, out selected) is { } report)
                await streams.ReadAsync(report);
            if (selected is not null && !await visit!(selected))
                break;
        }

        return counter.Summarize();
    }

    /// <summary>Counts pins against reports that list good copies too.</summary>
    public async Task<CensusSummary> CountAsync(IEnumerable<Pin> pins)
    {
        foreach (var pin in pins)
        {
            PinCensus? selected;
            while (Count(PinRecord.ToBytes(pin), static _ => false, out selected) is { } report)
                await streams.ReadAsync(report);
            if (selected is not null && !await visit!(selected))
                break;
        }

        return counter.Summarize();
    }

    private static Func<PeerId, bool> GetAllocationTest(StateSnapshot before, Pin pin) =>
        before.Find(pin.Cid) is { } old && old.MaxDepth == pin.MaxDepth ? peer => !old.IsRemoteFor(peer) : static _ => false;

    /// <returns>A report that needs its next page first; null when the pin is counted.</returns>
    private PeerReport? Count(ReadOnlySpan<byte> record, Func<PeerId, bool>? isCovered, out PinCensus? selected)
    {
        selected = null;
        var pin = new PinRecordView(record);
        if (pin.Type == PinType.Meta)
            return null;
        if (counter.Seek(pin.Cid) is { } report)
            return report;
        var count = counter.Count(pin, isCovered);
        if (visit is not null && query.Filter?.Invoke(count) != false && (query.States is null || counter.HasCopy(query.States)))
            selected = new PinCensus(PinRecord.Read(record), count, counter.GetCopies());
        return null;
    }
}
