using System.Text;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.RawMessages;
using Cluster.Pinset;
using Cluster.Pinset.Changes;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Records;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>One call of <c>State.Watch</c>. Not thread-safe.</summary>
internal sealed class StateWatch(
    PinStore state, Func<CancellationToken, Task> caughtUp, V1.StateWatchRequest request, IServerStreamWriter<RawMessage> responses,
    TimeProvider timeProvider, ILogger logger) : IDisposable
{
    private const int ChangesPerMessage = 1024;

    /// <summary>Pins of a snapshot after which its progress is sent, also if all were omitted.</summary>
    private const int PinsPerProgress = 65_536;

    /// <summary>The tracker stores the other owners of a queued pin in its row.</summary>
    private const int MaxOtherOwners = 7;

    /// <summary>Time for which a replaced pinset may catch up before the tracker gets it. New pins wait meanwhile.</summary>
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(30);

    private readonly RawMessage _message = new(PinRecordStreamer.MessageBytes + 4096);
    private readonly List<StateChange> _changes = [];
    private readonly SeriesPacer _pacer = new();
    private ReadOnlyMemory<byte> _epoch = request.Epoch.Memory;
    private ulong _after = request.After;
    private Task _peerCaughtUp = Task.CompletedTask;

    /// <summary>Number of the change with which the watcher has caught up; null while the peer itself has not.</summary>
    private ulong? _caughtUpAt;

    private bool IsSameEpoch => state.Totals.Epoch.Span.SequenceEqual(_epoch.Span);

    public void Dispose() => _message.Dispose();

    /// <summary>Sends changes until it is cancelled.</summary>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        ClusterLog.Watching(logger, _after, state.Totals.Sequence);
        if (request.AsTracker)
            _peerCaughtUp = caughtUp(cancellationToken);

        // The first message is sent immediately, so that a watcher knows that it is up to date.
        var hasNews = true;
        for (var reset = CheckRequest(); ; reset = null)
        {
            if (_caughtUpAt is null && _peerCaughtUp.IsCompleted)
            {
                await _peerCaughtUp;
                (_caughtUpAt, hasNews) = (state.Totals.Sequence, true);
            }

            if ((reset ?? ReadChanges()) is { } reason)
                await SendSnapshotAsync(reason, isAtStart: reset is not null, cancellationToken);
            else if (_changes.Count > 0 || hasNews)
                await SendChangesAsync(cancellationToken);
            else if (_caughtUpAt is null)
                await await Task.WhenAny(_peerCaughtUp, state.WaitForChangeAsync(_after, cancellationToken));
            else
                await state.WaitForChangeAsync(_after, cancellationToken);
            hasNews = false;
        }
    }

    /// <summary>Returns why the watcher cannot continue at its position; null if it can.</summary>
    private V1.StateResetReason? CheckRequest()
    {
        if (_epoch.IsEmpty)
            return V1.StateResetReason.TrackerOutdated;
        if (!IsSameEpoch || _after > state.Totals.Sequence || (request.AsTracker && !state.Runs.Contains(request.Run, _after)))
            return V1.StateResetReason.PinsetReplaced;
        var isOutdated = _after == 0 || (request.AsTracker && request.Confirmed < state.Unpins.Confirmed);
        return isOutdated ? V1.StateResetReason.TrackerOutdated : null;
    }

    /// <summary>Reads the next changes, or returns why that is not possible.</summary>
    private V1.StateResetReason? ReadChanges()
    {
        _changes.Clear();
        var isLogged = state.TryReadChanges(_after, ChangesPerMessage, PinRecordStreamer.MessageBytes, _changes);
        if (!IsSameEpoch)
            return V1.StateResetReason.PinsetReplaced;
        return isLogged ? null : V1.StateResetReason.LogTrimmed;
    }

    private async Task SendChangesAsync(CancellationToken cancellationToken)
    {
        foreach (var change in _changes)
        {
            var traceParent = ChangeTraces.Find(change.Record.Span);
            Append(change.Sequence, change.Kind, change.Record.Span, traceParent, change.DropsHolder, change.AddsHolder);
            _after = change.Sequence;
        }

        var isBehind = _changes.Count >= ChangesPerMessage / 2 || _message.Length >= PinRecordStreamer.MessageBytes / 2;
        await SendAsync(isComplete: true, cancellationToken);
        if (!isBehind && _pacer.ShouldPause(_changes.Count, timeProvider.GetUtcNow()))
            await Task.Delay(SeriesPacer.Pause, timeProvider, cancellationToken);
    }

    private async Task SendSnapshotAsync(V1.StateResetReason reason, bool isAtStart, CancellationToken cancellationToken)
    {
        // The tracker has acted on the history that a restored pinset now repeats. It gets the result, not the steps.
        if (reason == V1.StateResetReason.PinsetReplaced && !_peerCaughtUp.IsCompleted)
            await await Task.WhenAny(_peerCaughtUp, Task.Delay(CatchUpTimeout, timeProvider, cancellationToken));
        using var snapshot = state.CreateSnapshot();
        var totals = snapshot.Totals;
        if (!_epoch.IsEmpty && !totals.Epoch.Span.SequenceEqual(_epoch.Span))
            reason = V1.StateResetReason.PinsetReplaced;
        using var load = new LoadCursor(state, snapshot, isAtStart && request.AsTracker ? request : null, reason);
        var removals = request.AsTracker ? TakeRemovals(snapshot, reason) : [];
        (_after, _epoch) = (totals.Sequence, totals.Epoch);
        ClusterLog.SendingPinset(logger, totals.Count, totals.Sequence);
        _message.Number(V1.StateWatchResponse.ResetFieldNumber, 1);
        if (request.AsTracker)
            _message.Number(V1.StateWatchResponse.ResetReasonFieldNumber, (ulong)reason);

        if (load.IsResumed)
            _message.Number(V1.StateWatchResponse.ResumedFieldNumber, 1);
        for (var read = 1L; load.MoveNext(out var isNeeded); read++)
        {
            if (isNeeded)
                Append(load.Pins.Sequence, ChangeKind.Put, load.Pins.Record);
            if (_message.Length >= PinRecordStreamer.MessageBytes || read % PinsPerProgress == 0)
                await SendPartAsync(isComplete: false);
        }

        foreach (var removal in removals)
        {
            Append(removal.Sequence, ChangeKind.Removed, removal.Record.Span);
            if (_message.Length >= PinRecordStreamer.MessageBytes)
                await SendPartAsync(isComplete: false);
        }

        _message.Number(V1.StateWatchResponse.SnapshotDoneFieldNumber, 1);
        if (request.AsTracker)
            _message.Number(V1.StateWatchResponse.ConfirmedFieldNumber, state.Unpins.Confirmed);
        await SendPartAsync(isComplete: true);

        Task SendPartAsync(bool isComplete)
        {
            if (request.AsTracker)
                _message.Field(V1.StateWatchResponse.LoadFieldNumber, load.GetProgress());
            return SendAsync(isComplete, cancellationToken);
        }
    }

    private IEnumerable<StateChange> TakeRemovals(StateSnapshot snapshot, V1.StateResetReason reason)
    {
        if (reason != V1.StateResetReason.PinsetReplaced)
            return snapshot.ListRemovals(reason == V1.StateResetReason.LogTrimmed ? _after : state.Unpins.PendingAfter);

        // Removals in a backup may have been undone since. Only this tracker can judge the later ones, so no new tracker may get them.
        state.Unpins.Confirm(snapshot.Totals.Sequence);
        return snapshot.ListRemovals(state.Runs.CurrentStart);
    }

    private async Task SendAsync(bool isComplete, CancellationToken cancellationToken)
    {
        if (isComplete)
            _message.Number(V1.StateWatchResponse.SequenceFieldNumber, _after);
        _message.Field(V1.StateWatchResponse.EpochFieldNumber, _epoch.Span);
        if (request.AsTracker)
        {
            _message.Number(V1.StateWatchResponse.RunFieldNumber, state.Runs.Current);
            _message.Number(V1.StateWatchResponse.CatchingUpFieldNumber, isComplete && _after >= _caughtUpAt ? 0UL : 1UL);
        }

        await responses.WriteAsync(_message, cancellationToken);
        _message.Clear();
    }

    /// <summary>Appends a serialized <c>StateChange</c>.</summary>
    private void Append(
        ulong sequence, ChangeKind kind, ReadOnlySpan<byte> record, string traceParent = "", bool dropsHolder = false,
        bool addsHolder = false)
    {
        // A trace context has 55 characters of ASCII. A client can send a longer text, which is none.
        if (traceParent.Length > 55)
            traceParent = "";
        Span<byte> context = stackalloc byte[traceParent.Length];
        Encoding.ASCII.GetBytes(traceParent, context);
        var owners = kind == ChangeKind.Put && request.AsTracker ? ListOtherOwners(record) : [];
        var size = (sequence == 0 ? 0 : 1 + RawMessage.VarintSize(sequence))
            + 1 + RawMessage.VarintSize((ulong)record.Length) + record.Length
            + (context.IsEmpty ? 0 : 2 + context.Length) + (dropsHolder ? 2 : 0) + (addsHolder ? 2 : 0)
            + owners.Sum(static owner => 1 + RawMessage.VarintSize((ulong)owner.Length) + owner.Length);
        _message.Header(V1.StateWatchResponse.ChangesFieldNumber, size);
        _message.Number(V1.StateChange.SequenceFieldNumber, sequence);
        _message.Field(kind == ChangeKind.Put ? V1.StateChange.PutFieldNumber : V1.StateChange.RemovedFieldNumber, record);
        if (!context.IsEmpty)
            _message.Field(V1.StateChange.TraceParentFieldNumber, context);
        _message.Number(V1.StateChange.DropsHolderFieldNumber, dropsHolder ? 1UL : 0UL);
        _message.Number(V1.StateChange.AddsHolderFieldNumber, addsHolder ? 1UL : 0UL);
        foreach (var owner in owners)
            _message.Field(V1.StateChange.OtherOwnersFieldNumber, owner);
    }

    /// <summary>Returns the latest users who have requested a content beside the author of its pin, so that each gets a turn.</summary>
    private byte[][] ListOtherOwners(ReadOnlySpan<byte> record)
    {
        var hasRequests = state.Requests.Totals.Requests > 0;
        var requests = hasRequests ? state.Requests.GetTally(Cid.FromBytes(new PinRecordView(record).Cid)).Count : 0;
        if (requests == 0)
            return [];
        var pin = PinRecord.Read(record);
        if (requests == 1 && ClaimRule.GetOwn(pin) is null)
            return [];
        using var snapshot = state.CreateSnapshot();
        var owners = snapshot.Requests.ListVisible(pin.Cid).Take(MaxOtherOwners + 1).Select(static each => each.Owner).Except([pin.Author]);
        return [.. owners.Take(MaxOtherOwners).Select(static owner => Encoding.UTF8.GetBytes(owner))];
    }
}
