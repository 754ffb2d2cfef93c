using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Records;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>
/// Walks the pins and the reports of all peers side by side, in the order of the CIDs. For each pin it reads on in the reports that have
/// not reached it yet, counts its copies, and visits it if the query selects it.
/// </summary>
internal sealed class CensusWalk(
    PinStore state, CopyCounter counter, RuleAudit rules, ReportStreams streams, CensusQuery query, Standing standing,
    Func<PinCensus, ValueTask<bool>>? visit)
{
    private static readonly Func<PeerId, bool> NoPeer = static _ => false;

    private readonly List<PinHealth> _countedRoots = [];
    private Dictionary<Cid, CopyCount> _faultyRoots = [];

    /// <inheritdoc cref="PinCensus.StandingAfterDrains"/>
    public Standing StandingAfterDrains { get; init; } = Standing.Minority;

    /// <inheritdoc cref="PinCensus.Unanswered"/>
    public IReadOnlyCollection<PeerId> Unanswered { get; init; } = [];

    /// <summary>Counts all pins, against reports that list only the copies that are not good.</summary>
    /// <param name="before">The pinset before the reports were requested. Every reporting peer knows these allocations.</param>
    /// <param name="after">The pinset after they have begun. Its pins are the ones that are counted.</param>
    /// <param name="faultyRoots">The counts of the sharded roots that are counted too.</param>
    /// <param name="cancellationToken">Cancels the walk.</param>
    public async Task<CensusSummary> CountAllAsync(
        StateSnapshot before, StateSnapshot after, Dictionary<Cid, CopyCount> faultyRoots, CancellationToken cancellationToken)
    {
        _faultyRoots = faultyRoots;
        var isSameEpoch = before.Totals.Epoch.Span.SequenceEqual(after.Totals.Epoch.Span);
        var isPinsetUnchanged = isSameEpoch && before.Totals.Sequence == after.Totals.Sequence;
        using var pins = after.List(new PinFilter { After = query.After });
        while (pins.MoveNext())
        {
            cancellationToken.ThrowIfCancellationRequested();

            // The sender of an unfinished upload still has its bytes, so nothing counts, repairs or waits for its pieces.
            if (after.Uploads.IsOnlyPiece(pins.Record))
                continue;
            while (FindReportBehind(pins.Record) is { } report)
                await streams.ReadAsync(report);

            // A peer's silence about a pin means "good" only if it knew of the allocation when it reported.
            var isPinUnchanged = isPinsetUnchanged || (isSameEpoch && pins.Sequence <= before.Totals.Sequence);
            var knewAllocation = isPinUnchanged ? null : GetEarlierAllocations(before, pins.Current);
            if (CountAndSelect(pins.Record, knewAllocation) is { } selected && !await visit!(selected))
                break;
        }

        var summary = counter.Summarize();
        var sums = summary.Pins.ToDictionary(sum => sum.Key, sum => sum.Value + _countedRoots.Count(health => health == sum.Key));
        return summary with { Pins = sums };
    }

    /// <summary>Counts the given pins, against reports that list good copies too.</summary>
    public async Task<CensusSummary> CountAsync(IEnumerable<Pin> pins)
    {
        foreach (var record in pins.Select(static pin => PinRecord.ToBytes(pin)))
        {
            while (FindReportBehind(record) is { } report)
                await streams.ReadAsync(report);
            if (CountAndSelect(record, NoPeer) is { } selected && !await visit!(selected))
                break;
        }

        return counter.Summarize();
    }

    /// <summary>Returns a test of whether a peer was already allocated a pin, to the same depth, in an earlier snapshot.</summary>
    private static Func<PeerId, bool> GetEarlierAllocations(StateSnapshot before, Pin pin) =>
        before.Find(pin.Cid) is { } old && old.MaxDepth == pin.MaxDepth ? peer => !old.IsRemoteFor(peer) : NoPeer;

    /// <summary>Moves all reports to a pin. Returns one that needs its next page for that; null when all are there.</summary>
    private PeerReport? FindReportBehind(ReadOnlySpan<byte> record) => counter.Seek(new PinRecordView(record).Cid);

    /// <summary>Counts a pin. Returns it with its copies if it is to be visited; only then is its record decoded.</summary>
    private PinCensus? CountAndSelect(ReadOnlySpan<byte> record, Func<PeerId, bool>? knewAllocation)
    {
        var pin = new PinRecordView(record);
        if (pin.Type == PinType.Meta)
            return _faultyRoots.Count > 0 ? CountAndSelectRoot(PinRecord.Read(record)) : null;
        var rule = PlacementKeys.MayBeIn(record) ? rules.Judge(PinRecord.Read(record)) : null;
        var count = counter.Count(pin, knewAllocation, rule, GetRequestedCopies(pin));
        var isSelected = visit is not null
            && (query.Filter is null || query.Filter(count))
            && (query.States is null || counter.HasCopy(query.States));
        if (!isSelected)
            return null;
        var neverHadCopy = count.Health == PinHealth.Pending || counter.HasFailedFromStart(pin);
        var decoded = PinRecord.Read(record);
        return new PinCensus(decoded, count, counter.GetCopies())
        {
            Standing = standing,
            StandingAfterDrains = StandingAfterDrains,
            Unanswered = Unanswered,
            NeverHadCopy = neverHadCopy,
            IsProvenUnfetched = neverHadCopy && counter.IsUnfetched(pin),
            IsMovingRequest = neverHadCopy && decoded.LeavingPeers.Count > 0 && counter.IsRequestedByCid(decoded.Cid),
        };
    }

    /// <summary>
    /// Returns the copies that the requests for a pin with the minimum 1 ask for at most. A user's highest replication factor turns "all
    /// peers" into such a range. Its minimum only lets an upload succeed while peers are down, and does not mean that one copy is enough.
    /// </summary>
    private int GetRequestedCopies(in PinRecordView pin) =>
        pin.Replication is { Minimum: 1, Maximum: > 1 and var maximum }
            ? Math.Min(maximum, state.Requests.GetTally(Cid.FromBytes(pin.Cid)).Factors.Maximum)
            : 0;

    private PinCensus? CountAndSelectRoot(Pin root)
    {
        if (!_faultyRoots.TryGetValue(root.Cid, out var count))
            return null;
        _countedRoots.Add(count.Health);
        var isSelected = visit is not null && query.States is null && query.Filter?.Invoke(count) != false;
        return isSelected ? new PinCensus(root, count, []) { Standing = standing } : null;
    }
}
