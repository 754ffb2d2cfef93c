using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Reconciliation;
using Google.Protobuf;
using Ipld;

namespace Cluster.Tracker;

// The progress of a snapshot is committed with its rows, so that it is resumed after a restart.
public sealed partial class PinTracker
{
    /// <summary>The progress of the running snapshot; null if there is none.</summary>
    public StateLoad? Load { get; private set; }

    /// <summary>Pins that the IPFS daemon listed during the running snapshot. For the thread of the watch.</summary>
    internal PinHashSet? Listed { get; set; }

    /// <summary>Returns the request for what follows the stored position.</summary>
    public StateWatchRequest CreateWatchRequest(ReadOnlySpan<byte> localPeer)
    {
        var position = Position;
        var load = position.Load.IsEmpty ? null : StateLoad.Parser.ParseFrom(position.Load.Span);
        using var rows = _index.ReadAll(load is { After.IsEmpty: false } ? load.After.ToCid() : null);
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

    private void ApplyLoad(StateWatchResponse response, ReadOnlySpan<byte> localPeer)
    {
        if (response.Load is { HasOmissions: true })
            Commit(_ => _core.NoteOmitted(0));
        ApplyChanges(response, 0, response.Changes.Count, localPeer, Position with { Load = response.Load?.ToByteArray() });
        Load = response.Load;
    }

    private bool IsListed(Cid cid, Pin pin) => Listed?.Satisfies(cid, pin.MaxDepth) == true;
}
