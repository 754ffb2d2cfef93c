using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Index;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker;

// Snapshots and removals. Only a removal unpins; that the pinset lacks a CID counts only if it continues the one that the index follows.
public sealed partial class PinTracker
{
    private readonly Signal _unpinsCompleted = new();

    private StateResetReason _resetReason;
    private ulong _lastRemoval;
    private ulong _confirmed;

    /// <summary>Waits until <see cref="WatchPosition.Confirmed"/> may be news to consensus. For one caller.</summary>
    public async Task WaitForCompletedUnpinsAsync(CancellationToken cancellationToken) =>
        await _unpinsCompleted.WaitAsync(cancellationToken);

    private void Begin(StateWatchResponse response)
    {
        (Load, Listed) = (null, null);
        if (!response.Reset)
        {
            Commit(_ => _core.CancelSnapshot());
            return;
        }

        var known = Position;
        _resetReason = response.ResetReason;
        if (_resetReason == StateResetReason.Unspecified)
        {
            // The consensus service of an earlier release.
            var isSameEpoch = known.Epoch.Span.SequenceEqual(response.Epoch.Span);
            _resetReason = isSameEpoch ? StateResetReason.LogTrimmed : StateResetReason.PinsetReplaced;
        }

        // From here to the end of the snapshot a restart needs a snapshot again, but still knows which pinset the items are of.
        Sequence.Advance(0);
        Commit(_ => _core.HoldUnpins());
        Commit(_ => _core.BeginSnapshot(anotherLife: _resetReason != StateResetReason.LogTrimmed, response.Resumed));
        var load = response.Resumed ? known.Load : default;
        Commit(_ => _confirmed = 0, known with { Sequence = 0, Generation = _core.Generation, Load = load });
        for (var hasUnpins = _resetReason == StateResetReason.TrackerOutdated; hasUnpins;)
            Commit(now => hasUnpins = _core.ForgetUnpins(SweepPage, now));
    }

    private void EndSnapshot(StateWatchResponse response)
    {
        var forgotten = 0L;
        Cid? swept = null;
        do
        {
            Commit(now =>
            {
                var before = Total;
                swept = _core.Sweep(swept, SweepPage, now);
                forgotten += before - Total;
            });
        }
        while (swept is not null);

        (Load, Listed) = (null, null);
        lock (_lock)
            (_lastRemoval, _confirmed) = (response.Sequence, response.Confirmed);
        if (forgotten > 0 && _resetReason == StateResetReason.PinsetReplaced)
            TrackerLog.PinsetReplaced(_logger, forgotten);
    }

    private void ApplyRemoval(Cid cid, StateChange change, bool wasRemote, DateTimeOffset now)
    {
        _lastRemoval = change.Sequence;
        if (_core.InSnapshot && _resetReason == StateResetReason.PinsetReplaced)
            _core.UntrackIfSame(cid, change.Removed.Timestamp.ToDateTimeOffset(), now);
        else
            _core.Untrack(cid, now, wasRemote);
    }

    /// <summary>Stores the position when the last unpin has completed. Called after each commit.</summary>
    private void NoteCompletedUnpins()
    {
        var position = _index.Position;
        if (_lastRemoval <= _confirmed || position.Sequence <= _confirmed || _core.UnpinsHeld
            || Count(TrackedPinState.UnpinQueued) + Count(TrackedPinState.UnpinError) > 0)
        {
            return;
        }

        _index.Commit(position with { Confirmed = position.Sequence });
        _confirmed = position.Sequence;
        _unpinsCompleted.Set();
    }
}
