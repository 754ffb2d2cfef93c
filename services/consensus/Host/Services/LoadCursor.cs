using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Records;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Walks a snapshot for a watcher, and selects the pins that the watcher needs and lacks. Not thread-safe.</summary>
internal sealed class LoadCursor : IDisposable
{
    private readonly V1.StateLoad _load;
    private readonly ByteString _lastRow;
    private readonly PeerId _heldBy;
    private bool _isAtNewPin;

    /// <param name="state">The pinset.</param>
    /// <param name="snapshot">Its snapshot.</param>
    /// <param name="request">The request; null if the watcher has received messages since.</param>
    /// <param name="reason">The reason for the snapshot.</param>
    public LoadCursor(PinStore state, StateSnapshot snapshot, V1.StateWatchRequest? request, V1.StateResetReason reason)
    {
        var totals = snapshot.Totals;
        _lastRow = request?.Load?.After ?? ByteString.Empty;
        _heldBy = request?.HeldBy.ToOptionalPeerId() ?? default;
        IsResumed = request?.Load is { } earlier && CanResume(state, snapshot, earlier, reason);
        _load = IsResumed
            ? request!.Load.Clone()
            : new() { Epoch = ByteString.CopyFrom(totals.Epoch.Span), FirstSequence = totals.Sequence };
        (_load.Run, _load.LastSequence, _load.Total) = (state.Runs.Current, totals.Sequence, totals.Count);
        Pins = snapshot.List(new PinFilter { After = _load.FirstSequence == totals.Sequence ? _load.After.ToOptionalCid() : default });
    }

    public bool IsResumed { get; }

    /// <summary>The present pin.</summary>
    public PinCursor Pins { get; }

    public void Dispose() => Pins.Dispose();

    /// <summary>Moves to the next pin; returns false at the end.</summary>
    public bool MoveNext(out bool isNeeded)
    {
        isNeeded = _isAtNewPin = false;
        if (!Pins.MoveNext())
            return false;
        var pin = new PinRecordView(Pins.Record);
        _isAtNewPin = pin.Cid.SequenceCompareTo(_load.After.Span) > 0;
        if (!_isAtNewPin)
        {
            isNeeded = Pins.Sequence > _load.FirstSequence;
            return true;
        }

        // An update keeps its older version on every peer that has it.
        isNeeded = !_heldBy.IsDefined || pin.Type == PinType.Meta || pin.IsUpdate || pin.ShouldBePinnedBy(_heldBy)
            || pin.Cid.SequenceCompareTo(_lastRow.Span) <= 0;
        _load.HasOmissions |= !isNeeded;
        _load.Read = Math.Min(_load.Read + 1, _load.Total);
        return true;
    }

    /// <summary>Returns the serialized <c>StateLoad</c> of a message that ends at the present pin.</summary>
    public byte[] GetProgress()
    {
        if (_isAtNewPin)
            _load.After = ByteString.CopyFrom(new PinRecordView(Pins.Record).Cid);
        return _load.ToByteArray();
    }

    /// <summary>The pinset must continue the one that was sent, and the snapshot must end with every removal since.</summary>
    private static bool CanResume(PinStore state, StateSnapshot snapshot, V1.StateLoad load, V1.StateResetReason reason) =>
        load.Epoch.Span.SequenceEqual(snapshot.Totals.Epoch.Span) && state.Runs.Contains(load.Run, load.LastSequence)
        && load.FirstSequence >= snapshot.Totals.CompactedThrough
        && ((reason == V1.StateResetReason.TrackerOutdated && state.Unpins.PendingAfter <= load.FirstSequence)
            || !snapshot.ListRemovals(load.FirstSequence).Any());
}
