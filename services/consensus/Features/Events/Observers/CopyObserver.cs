using System.Buffers.Binary;
using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.Journal;
using Cluster.Pinset.Records;
using Cluster.Storage;
using Ipld;
using Retries;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Events;

/// <summary>
/// Records that pins reach, miss and lose their copies. New pins and those below their minimum are counted page by page; a census of all
/// finds those that fall below it. Only pins below their minimum have a row. Not thread-safe.
/// </summary>
/// <remarks>All that runs only while there are readers. Without any, only the pins that peers report as failed are counted.</remarks>
internal sealed class CopyObserver(
    IConsensus consensus, MetricCache metrics, ICopyCensus census, TimeProvider timeProvider, ILogger logger, CopyDemand demand,
    IFailedPinSource failures) : IWorker
{
    /// <summary>When more users wait for the same content, all of its owners get the event.</summary>
    private const int MaxWriters = 256;

    private const int MaxTidiedRows = 4096;

    /// <summary>Ratio of a delay to the work before it, which leaves the processor to the users.</summary>
    private static readonly WorkRest Rest = new(19);

    private static readonly Backoff Delays = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(5), Factor: 1.5);
    private static readonly TimeSpan ScanInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(15);

    /// <summary>After a longer time without readers, the pins that were added meanwhile get no events.</summary>
    private static readonly TimeSpan ProgressTtl = TimeSpan.FromDays(1);

    private readonly PinStore _state = consensus.State;
    private readonly FailureSchedule _schedule = new(failures.CountPeers, timeProvider);
    private TimeSpan _scanAt = timeProvider.GetElapsedTime(0) + MoveStarter.StartDelay;
    private JournalPosition? _position;
    private ulong _countedSequence;
    private Cid _recountAfter;
    private Cid _tidyAfter;
    private TimeSpan _backoff = Delays.First;

    public string Name => "copy-events";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        demand.Signal.Reset();
        _position = demand.Start is { } start ? _position ?? ReadProgress() ?? start : null;
        using var deadline = new Deadline(StepTimeout, timeProvider, cancellationToken);
        if (_position is not { } position)
            return await StepWithoutReadersAsync(deadline.Token);
        var began = timeProvider.GetTimestamp();
        _backoff = Delays.Next(_backoff);
        await CountNewAsync(position, deadline.Token);
        await RecountAsync(deadline.Token);
        var pause = Min(Rest.After(timeProvider.GetElapsedTime(began)), Delays.Max / 2) + TimeSpan.FromMilliseconds(1);
        if (timeProvider.GetElapsedTime(0) >= _scanAt)
            await ScanAsync(deadline.Token);
        return _recountAfter.IsDefined ? Pace.After(pause) : Pace.IdleFor(pause + _backoff).NotBefore(pause);
    }

    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (_position is { } position)
        {
            await _state.Journal.WaitAsync(position, cancellationToken);
            return;
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var demanded = demand.Signal.WhenSet.WaitAsync(ended.Token);
        var changed = _schedule.Delay is null ? _state.WaitForChangeAsync(_schedule.Sequence, ended.Token) : demanded;
        var first = await Task.WhenAny(demanded, changed);
        ended.Cancel();
        await first;
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private static byte[] GetKey(Cid cid) => [.. ObserverKeys.ShortPins, .. cid.Bytes];

    private static bool IsPut(JournalEntry entry) => entry.Kind
        is JournalKind.Added or JournalKind.Updated or JournalKind.Recomputed or JournalKind.RequestAdded or JournalKind.RequestUpdated;

    private async Task<Pace> StepWithoutReadersAsync(CancellationToken cancellationToken)
    {
        _schedule.OnSequence(_state.Totals.Sequence);
        if (_schedule.IsDue)
        {
            var (failed, isBusy) = await failures.ReadAsync(cancellationToken);
            var began = timeProvider.GetTimestamp();
            DeleteUnpinnedRows();
            var unrecorded = failed.Where(cid => ReadRow(cid).Phase is CopyPhase.Replicated or CopyPhase.Waiting);
            foreach (var page in unrecorded.Chunk(CopyLimits.MaxCids))
                await CountFailedAsync(page, cancellationToken);
            _schedule.OnLooked(isBusy, Min(Rest.After(timeProvider.GetElapsedTime(began)), ScanInterval));
        }

        return _schedule.Delay is { } delay ? Pace.IdleFor(delay) : Pace.Idle;
    }

    /// <summary>Records only faults. A reader that comes later gets the event of the recovery, as it does for other pins.</summary>
    private async Task CountFailedAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        var pins = await census.CountAsync(cids, cancellationToken);
        using var batch = new WriteBatch();
        var events = new List<JournalEntry>();
        foreach (var (cid, pin) in pins)
        {
            // The pin had its copies before if a repair has chosen the peer that fails.
            var from = new CopyRow(pin.Pin.ReplacedPeers.Count > 0 ? CopyPhase.Replicated : CopyPhase.Waiting, []);
            if (CopyPhaseRule.Advance(from.Phase, pin).Phase is CopyPhase.Failed or CopyPhase.Degraded)
                Advance(pin, ReadRow(cid), from, batch, events);
        }

        if (batch.Count > 0)
            Commit(batch, events);
    }

    private void DeleteUnpinnedRows()
    {
        var cids = _state.Database.ReadRows(ObserverKeys.ShortPins, MaxTidiedRows, _tidyAfter.Bytes)
            .ConvertAll(static row => Cid.FromBytes(row.Key));
        _tidyAfter = cids.Count == MaxTidiedRows ? cids[^1] : default;
        using var batch = new WriteBatch();
        foreach (var cid in cids.Where(cid => !_state.Contains(cid)))
            batch.Delete(GetKey(cid));
        if (batch.Count > 0)
            _state.Database.Write(batch, Durability.Buffered);
    }

    private async Task CountNewAsync(JournalPosition position, CancellationToken cancellationToken)
    {
        var sequence = _state.Totals.Sequence;
        var end = _state.Journal.End;
        var isKnown = _state.Journal.TryReadAfter(position, out var entries);
        if (!isKnown && entries.Count > 0)
            EventsLog.CopiesSkipped(logger);
        if (entries.Count == 0)
        {
            _position = isKnown ? position : end;
            _countedSequence = sequence;
            return;
        }

        var puts = entries.Where(IsPut).ToLookup(entry => Cid.FromBytes(new PinRecordView(entry.Body.Span).Cid));
        var pins = await census.CountAsync(puts.Select(put => put.Key), cancellationToken);
        using var batch = new WriteBatch();
        var events = new List<JournalEntry>();
        foreach (var (cid, pin) in pins)
        {
            // Of content that had its copies before, only the writers hear again. Other owners must not learn that someone has pinned it.
            var stored = ReadRow(cid);
            string[] writers = [.. stored.Writers.Union(puts[cid].Select(put => put.Owner))];
            var isForAll = stored.ConcernsAll || writers.Length > MaxWriters || puts[cid].Any(put => put.Kind == JournalKind.Added);

            // A fault that came after these writes was recorded while there were no readers.
            var isRecorded = puts[cid].All(put => put.Time.UtcTicks < stored.FaultTicks);
            Advance(pin, stored, isRecorded ? stored : new CopyRow(CopyPhase.Waiting, isForAll ? [] : writers), batch, events);
        }

        Commit(batch, events, entries[^1].Position);
        _countedSequence = _position?.Offset >= end.Offset ? sequence : Math.Max(_countedSequence, entries.Max(entry => entry.Sequence));
        _backoff = Delays.First;
        if (entries.Any(entry => entry.Kind == JournalKind.Observed && Event.Parser.ParseFrom(entry.Body.Span).Type == EventTypes.PeerAway))
            _scanAt = default;
    }

    private async Task RecountAsync(CancellationToken cancellationToken)
    {
        var rows = _state.Database.ReadRows(ObserverKeys.ShortPins, CopyLimits.MaxCids, _recountAfter.Bytes)
            .ConvertAll(row => (Cid: Cid.FromBytes(row.Key), Stored: CopyRow.Parse(row.Value)));
        var pins = await census.CountAsync(rows.Select(row => row.Cid), cancellationToken);
        using var batch = new WriteBatch();
        var events = new List<JournalEntry>();
        foreach (var (cid, stored) in rows)
        {
            if (pins.TryGetValue(cid, out var pin))
                Advance(pin, stored, stored, batch, events);
            else
                batch.Delete(GetKey(cid));
        }

        if (batch.Count > 0)
            Commit(batch, events);
        _recountAfter = rows.Count == CopyLimits.MaxCids ? rows[^1].Cid : default;
    }

    private async Task ScanAsync(CancellationToken cancellationToken)
    {
        var began = timeProvider.GetTimestamp();
        using var batch = new WriteBatch();
        var events = new List<JournalEntry>();
        await census.TakeAsync(new CensusQuery { Filter = count => count.Good < count.Needed }, VisitAsync, cancellationToken);
        Commit(batch, events);
        _scanAt = timeProvider.GetElapsedTime(0) + ScanInterval + Rest.After(timeProvider.GetElapsedTime(began));

        ValueTask<bool> VisitAsync(PinCensus pin)
        {
            // A pin that is not counted as new yet has lost nothing, and neither has one from before the readers that never had a copy.
            if (ReadRow(pin.Pin.Cid).Phase == CopyPhase.Replicated && _state.LastChangeOf(pin.Pin.Cid) <= _countedSequence)
                Advance(pin, CopyRow.Replicated, pin.NeverHadCopy ? new(CopyPhase.Waiting, []) : CopyRow.Replicated, batch, events);
            if (batch.Count >= CopyLimits.MaxCids)
                Commit(batch, events);
            return new(true);
        }
    }

    private void Advance(PinCensus pin, CopyRow stored, CopyRow from, WriteBatch batch, List<JournalEntry> events)
    {
        var (phase, type) = CopyPhaseRule.Advance(from.Phase, pin);
        if (type == EventTypes.PinReplicated && from.Writers.Count > 0)
            events.AddRange(from.Writers.Select(owner => Describe(type, pin) with { Kind = JournalKind.Confirmed, Owner = owner }));
        else if (type is not null)
            events.Add(Describe(type, pin));

        // Every owner has heard of a fault, and so hears of its end too.
        var next = new CopyRow(phase, phase == CopyPhase.Waiting ? from.Writers : [])
        {
            FaultTicks = type is null ? from.FaultTicks : timeProvider.GetUtcNow().UtcTicks,
        };
        if (next.Phase == stored.Phase && (phase == CopyPhase.Replicated || type is null) && next.Writers.SequenceEqual(stored.Writers))
            return;
        if (phase == CopyPhase.Replicated)
            batch.Delete(GetKey(pin.Pin.Cid));
        else
            batch.Put(GetKey(pin.Pin.Cid), next.ToBytes());
    }

    private JournalEntry Describe(string type, PinCensus pin)
    {
        var message = new Event { Type = type, GoodCopies = pin.Count.Good, NeededCopies = pin.Count.Needed }.WithPin(pin.Pin);
        var faulty = pin.Copies.Where(copy => copy.State is CopyState.Failed or CopyState.Damaged or CopyState.Absent);
        if (type != EventTypes.PinReplicated && faulty.MinBy(copy => copy.State) is { Peer: var peer, Error: var error })
            (message.Peer, message.PeerName, message.Reason) = (peer.ToString(), metrics.PingOf(peer).PeerName, error);
        return message.NotBeforeRequests(pin.Pin.Cid, _state, timeProvider.GetUtcNow()).ToEntry();
    }

    private CopyRow ReadRow(Cid cid) => _state.Database.GetBytes(GetKey(cid)) is { } row ? CopyRow.Parse(row) : CopyRow.Replicated;

    private JournalPosition? ReadProgress() => _state.Database.GetBytes(ObserverKeys.CopyProgress) is { } row
        && BinaryPrimitives.ReadInt64LittleEndian(row.AsSpan(16)) > (timeProvider.GetUtcNow() - ProgressTtl).UtcTicks
            ? new(BinaryPrimitives.ReadUInt64LittleEndian(row), BinaryPrimitives.ReadUInt64LittleEndian(row.AsSpan(8)))
            : null;

    /// <summary>Writes the phases and the events, with the progress if there are readers, and empties both.</summary>
    private void Commit(WriteBatch batch, List<JournalEntry> events, JournalPosition? reached = null)
    {
        var position = reached ?? _position;
        if (position is { } progress)
        {
            Span<byte> row = stackalloc byte[24];
            BinaryPrimitives.WriteUInt64LittleEndian(row, progress.Offset);
            BinaryPrimitives.WriteUInt64LittleEndian(row[8..], progress.Run);
            BinaryPrimitives.WriteInt64LittleEndian(row[16..], timeProvider.GetUtcNow().UtcTicks);
            batch.Put(ObserverKeys.CopyProgress, row);
        }

        _state.Journal.Append(batch, [.. events]);
        _position = position;
        batch.Clear();
        events.Clear();
    }
}
