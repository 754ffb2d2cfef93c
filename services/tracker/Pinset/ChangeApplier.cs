using System.Diagnostics;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Telemetry;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Index;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Reconciliation;
using Google.Protobuf;
using Ipld;

namespace Cluster.Tracker.Pinset;

/// <summary>
/// Applies the messages of the watch, one at a time. The position is committed with the rows, so that a restart resumes even a snapshot. A
/// CID that a snapshot lacks counts as unpinned only if that pinset continues the one that the index has followed.
/// </summary>
public sealed class ChangeApplier(PinTracker tracker, OperationTracker core, PinIndex index, ILogger logger)
{
    private const int ChangesPerCommit = 256;
    private const int SweepPage = 500;

    private readonly Signal _unpinsCompleted = new();
    private readonly BurstDetector _bursts = new();
    private StateResetReason _resetReason;
    private ulong _lastRemoval = index.Position.Sequence;
    private ulong _confirmed = index.Position.Confirmed;

    /// <summary>The last change that has reached the rows. The position follows only at the end of its message.</summary>
    internal ulong LastChange { get; private set; }

    /// <summary>Pins that the IPFS daemon listed during the running snapshot. For the thread of the watch.</summary>
    internal PinHashSet? Listed { get; set; }

    /// <summary>Waits until <see cref="WatchPosition.Confirmed"/> may be news to consensus. For one caller.</summary>
    public async Task WaitForCompletedUnpinsAsync(CancellationToken cancellationToken) =>
        await _unpinsCompleted.WaitAsync(cancellationToken);

    /// <summary>Returns the request for what follows the stored position.</summary>
    public StateWatchRequest CreateWatchRequest(ReadOnlySpan<byte> localPeer)
    {
        var position = tracker.Position;
        var load = position.Load.IsEmpty ? null : StateLoad.Parser.ParseFrom(position.Load.Span);
        using var rows = index.ReadAll(load is { After.IsEmpty: false } ? load.After.ToCid() : null);
        return new StateWatchRequest
        {
            After = position.Sequence,
            Epoch = UnsafeByteOperations.UnsafeWrap(position.Epoch),
            AsTracker = true,
            Run = position.Run,
            Confirmed = position.Confirmed,
            Load = load,
            HeldBy = rows.MoveNext() ? ByteString.Empty : ByteString.CopyFrom(localPeer),
        };
    }

    /// <summary>Handles one message of the watch. True when a snapshot has just ended.</summary>
    /// <exception cref="IOException">The disk is full; watch again from <see cref="PinTracker.Position"/>.</exception>
    public bool Apply(StateWatchResponse response, bool first, ReadOnlySpan<byte> self)
    {
        ArgumentNullException.ThrowIfNull(response);
        if (response.Reset || first)
            Begin(response);
        if (response.CatchingUp)
            tracker.Commit(_ => core.Scheduler.PauseUnpins());

        // Only this class begins and ends a snapshot, so these need no lock.
        var inSnapshot = core.InSnapshot;
        var generation = core.Snapshot.Generation;
        var sequence = response.Sequence != 0 || response.Changes.Count == 0 ? response.Sequence : response.Changes[^1].Sequence;
        var reached = new WatchPosition(sequence, response.Epoch.Memory, generation) { Run = response.Run };
        if (inSnapshot)
            ApplyLoad(response, self);
        else
            NoteGap(response);
        for (var at = 0; !inSnapshot && at < response.Changes.Count; at += ChangesPerCommit)
        {
            var end = Math.Min(response.Changes.Count, at + ChangesPerCommit);
            ApplyChanges(response, at, end, self, end == response.Changes.Count ? reached : null);
        }

        if (inSnapshot && !response.SnapshotDone)
            return false;
        if (inSnapshot)
            EndSnapshot(response);
        tracker.Commit(response.CatchingUp ? static _ => { } : core.Scheduler.ResumeUnpins, reached);
        tracker.Sequence.Advance(sequence);
        return response.SnapshotDone;
    }

    /// <summary>Commits the rows, and confirms the position if the last unpin has completed. The caller holds the lock.</summary>
    internal void CommitIndex(WatchPosition? reached)
    {
        index.Commit(reached is null ? null : reached with { Confirmed = _confirmed });
        var position = index.Position;
        if (_lastRemoval <= _confirmed || position.Sequence <= _confirmed || core.Scheduler.UnpinsPaused
            || tracker.Count(TrackedPinState.UnpinQueued) + tracker.Count(TrackedPinState.UnpinError) > 0)
        {
            return;
        }

        index.Commit(position with { Confirmed = position.Sequence });
        _confirmed = position.Sequence;
        _unpinsCompleted.Set();
    }

    private void Begin(StateWatchResponse response)
    {
        tracker.Load = null;
        Listed = null;
        if (!response.Reset)
        {
            tracker.Commit(_ => core.Snapshot.Cancel());
            return;
        }

        var known = tracker.Position;
        _resetReason = response.ResetReason;

        // From here to the end of the snapshot a restart needs a snapshot again, but still knows which pinset the items are of.
        tracker.Sequence.Advance(0);
        tracker.Commit(_ => core.Scheduler.PauseUnpins());
        tracker.Commit(_ => core.Snapshot.Begin(anotherLife: _resetReason != StateResetReason.LogTrimmed, response.Resumed));
        var load = response.Resumed ? known.Load : default;
        tracker.Commit(_ => _confirmed = 0, known with { Sequence = 0, Generation = core.Snapshot.Generation, Load = load });
        for (var hasUnpins = _resetReason == StateResetReason.TrackerOutdated; hasUnpins;)
            tracker.Commit(now => hasUnpins = core.Snapshot.ForgetUnpins(SweepPage, now));
    }

    private void EndSnapshot(StateWatchResponse response)
    {
        var forgotten = 0L;
        Cid? swept = null;
        do
        {
            tracker.Commit(now =>
            {
                var before = tracker.Total;
                swept = core.Snapshot.Sweep(swept, SweepPage, now);
                forgotten += before - tracker.Total;
            });
        }
        while (swept is not null);

        tracker.Load = null;
        Listed = null;
        tracker.Commit(_ => (_lastRemoval, _confirmed) = (response.Sequence, response.Confirmed));
        if (forgotten > 0 && _resetReason == StateResetReason.PinsetReplaced)
            TrackerLog.PinsetReplaced(logger, forgotten);
    }

    private void ApplyLoad(StateWatchResponse response, ReadOnlySpan<byte> localPeer)
    {
        if (response.Load is { HasOmissions: true })
            tracker.Commit(_ => core.Omitted.NoteOmitted(0));
        ApplyChanges(response, 0, response.Changes.Count, localPeer, tracker.Position with { Load = response.Load?.ToByteArray() });
        tracker.Load = response.Load;
    }

    /// <summary>The change log drops the write of a pin that was removed since. That CID was never checked.</summary>
    private void NoteGap(StateWatchResponse response)
    {
        var handled = tracker.Sequence.Current;
        if (response.Changes is [.., var last] && last.Sequence - handled > (ulong)response.Changes.Count)
            tracker.Commit(_ => core.Omitted.NoteUnchecked(handled + 1));
    }

    private void ApplyChanges(StateWatchResponse response, int from, int to, ReadOnlySpan<byte> self, WatchPosition? reached)
    {
        // Outside of the lock: encoding is the dear part.
        var changes = new (PinsetEntry? Put, Cid Removed, StateChange? Change, bool WasRemote)[to - from];
        List<Activity>? spans = null;
        for (var i = from; i < to; i++)
        {
            var change = response.Changes[i];
            var pin = change.ChangeCase == StateChange.ChangeOneofCase.Put ? change.Put : change.Removed;
            if (pin is null)
                continue;
            if (!Cid.TryFromBytes(pin.Cid.Span, out var cid, out var error))
                TrackerLog.UnreadableCid(logger, change.Sequence, error);
            else if (change.ChangeCase == StateChange.ChangeOneofCase.Put)
                changes[i - from].Put = ToEntry(cid, change, self);
            else
                changes[i - from] = (null, cid, change, pin.IsRemote(self, tracker.IsVolunteer));
            if (!cid.IsDefined)
                continue;
            if (change.ChangeCase == StateChange.ChangeOneofCase.Put)
                TrackerLog.Tracking(logger, cid);
            else
                TrackerLog.Untracking(logger, cid);
            StartTrace(cid, change, ref spans);
        }

        tracker.Commit(now =>
        {
            if (!core.InSnapshot && _bursts.Add(changes.Length, now) is { } end)
                core.Scheduler.BurstUntil(end);
            LastChange = to > from ? response.Changes[to - 1].Sequence : 0;
            foreach (var (put, removed, change, wasRemote) in changes)
            {
                if (put is not null)
                    core.Track(put, now);
                else if (removed.IsDefined)
                    ApplyRemoval(removed, change!, wasRemote, now);
            }
        }, reached);
        spans?.ForEach(static span => span.Dispose());
    }

    private void ApplyRemoval(Cid cid, StateChange change, bool wasRemote, DateTimeOffset now)
    {
        _lastRemoval = change.Sequence;
        if (core.InSnapshot && _resetReason == StateResetReason.PinsetReplaced)
            core.UntrackIfSame(cid, change.Removed.Timestamp.ToDateTimeOffset(), now);
        else
            core.Untrack(cid, now, wasRemote);
    }

    private PinsetEntry ToEntry(Cid cid, StateChange change, ReadOnlySpan<byte> self) =>
        change.Put.ToPinsetEntry(cid, self, tracker.IsVolunteer) with
        {
            Sequence = change.Sequence,
            DropsHolder = change.DropsHolder,
            AddsHolder = change.AddsHolder,
            OtherOwners = change.OtherOwners.Count == 0 ? [] : [.. change.OtherOwners.Select(PinsetEntryMapper.HashOwner)],
            IsListed = Listed?.Satisfies(cid, change.Put.MaxDepth) == true,
        };

    /// <summary>Continues the trace of the request that made a change; the operation on the CID belongs to it, too.</summary>
    private void StartTrace(Cid cid, StateChange change, ref List<Activity>? spans)
    {
        var name = change.ChangeCase == StateChange.ChangeOneofCase.Put ? "tracker/Track" : "tracker/Untrack";
        var span = Tracing.ContinueDetached(name, change.TraceParent, ActivityKind.Consumer);
        tracker.Traces.Set(cid, span?.Id);
        if (span is not null)
            (spans ??= []).Add(span);
    }
}
