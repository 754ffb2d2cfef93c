using System.Globalization;
using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Pinset;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Services;

/// <summary>Statuses of pins without a row, from the pinset: those of other peers, and those that the tracker has not read yet.</summary>
public sealed class PinsetStatuses(PinTracker tracker, State.StateClient state, LocalPeer peer)
{
    private const TrackerStatus NotHeld = TrackerStatus.Remote | TrackerStatus.Sharded;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns how far the tracker is, if it has not reached a change or reads a snapshot; else an empty text.</summary>
    public string GetProgress(ulong sequence)
    {
        if (tracker.Load is { } load)
            return string.Create(CultureInfo.InvariantCulture, $"the tracker is loading the pinset: {load.Read} of {load.Total} pins");
        var handled = tracker.Sequence.Current;
        return handled >= sequence ? string.Empty
            : handled == 0 ? "the tracker is loading the pinset"
            : string.Create(CultureInfo.InvariantCulture, $"the tracker is loading the pinset: {sequence - handled} changes are left");
    }

    /// <summary>Returns the status of a CID without the fields of the peer; null if its row applies or it is not in the pinset.</summary>
    public async ValueTask<PinInfo?> FindAsync(Cid cid, TrackedPin? row, string progress, CancellationToken cancellationToken)
    {
        if (progress.Length == 0 && (row is not null || !tracker.Omissions.HasAny))
            return null;
        var request = new StateGetRequest { Cids = { cid.ToByteString() } };
        var response = await state.GetAsync(request, null, CallDeadline.After(CallTimeout), cancellationToken);
        return response.Pins is [var pin] && (row is null || RequiresMore(pin, row)) ? Describe(pin, progress) : null;
    }

    /// <summary>Lists in the order of the CIDs all pins that may match a filter and may have had no row after a change.</summary>
    public async IAsyncEnumerable<IEnumerable<PinInfo>> ListAsync(
        TrackerStatus mask, ulong handled, string progress, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var possible = progress.Length > 0 ? NotHeld | TrackerStatus.PinQueued : tracker.Omissions.HasAny ? TrackerStatus.Remote : 0;
        var wanted = mask == 0 ? possible : mask & possible;
        if (wanted == 0)
            yield break;
        var id = UnsafeByteOperations.UnsafeWrap(peer.Id);
        var request = new StateListRequest
        {
            // A volunteer has no rows for the pins that it skips.
            KnownBy = tracker.IsVolunteer ? ByteString.Empty : id,
            KnownSequence = handled,
            HeldBy = (wanted & NotHeld) == 0 ? id : ByteString.Empty,
        };
        using var call = state.List(request, cancellationToken: cancellationToken);
        await foreach (var page in call.ResponseStream.ReadAllAsync(cancellationToken))
            yield return page.Pins.Where(pin => !IsHeldByVolunteer(pin)).Select(pin => Describe(pin, progress));

        bool IsHeldByVolunteer(Pin pin) => tracker.IsVolunteer && tracker.View(pin.Cid.ToCid()).Pin is { IsAllocated: true };
    }

    /// <summary>Returns whether a pin needs a local copy that the row of an earlier write does not stand for.</summary>
    private bool RequiresMore(Pin pin, TrackedPin row) => pin.Type != PinType.Meta && !pin.IsRemote(peer.Id.Span, tracker.IsVolunteer)
        && (row is { InPinset: false } or { State: TrackedPinState.Remote or TrackedPinState.Retained or TrackedPinState.Sharded }
            || (row.MaxDepth == 0 && pin.MaxDepth != 0));

    private PinInfo Describe(Pin pin, string progress)
    {
        var info = pin.ToDetails();
        (info.Cid, info.Timestamp) = (pin.Cid, pin.Timestamp);
        (info.Status, info.Error) = pin.IsRemote(peer.Id.Span, tracker.IsVolunteer) ? (TrackerStatus.Remote, string.Empty)
            : pin.Type == PinType.Meta ? (TrackerStatus.Sharded, string.Empty)
            : (TrackerStatus.PinQueued, progress);
        return info;
    }
}
