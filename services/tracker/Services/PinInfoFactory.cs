using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Pinset;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Services;

/// <summary>Statuses as they go over the wire.</summary>
public sealed class PinInfoFactory(PinTracker tracker, ConnectorConnection link, LocalPeer peer, TimeProvider time)
{
    /// <summary>Of an item that the daemon lost (13.4).</summary>
    public const string LostError = "the item should be pinned but it is not";

    private readonly ByteString _peer = UnsafeByteOperations.UnsafeWrap(peer.Id);

    /// <summary>Fields that are the same in all statuses: those of the local peer.</summary>
    public PinInfo Self => new() { Peer = _peer, PeerName = peer.Name, IpfsPeerId = link.DaemonId };

    /// <summary>A status with everything in it.</summary>
    public PinInfo Create(Cid cid, PinStatus view, PinCheckResult? answer) => WithPeer(Bare(cid, view, answer));

    /// <summary>Adds the fields of <see cref="Self"/>.</summary>
    public PinInfo WithPeer(PinInfo info)
    {
        info.Peer = _peer;
        info.PeerName = peer.Name;
        info.IpfsPeerId = link.DaemonId;
        return info;
    }

    /// <summary>A status without the fields of <see cref="Self"/>.</summary>
    public PinInfo Bare(Cid cid, PinStatus view, PinCheckResult? answer)
    {
        var info = new PinInfo();
        var pin = view.Pin;
        if (pin is { Details.IsEmpty: false })
            info.MergeFrom(pin.Details.Span);
        info.Cid = cid.ToByteString();
        info.Status = StatusOf(view.State);
        if (pin is { InPinset: false, State: not (TrackedPinState.Deferred or TrackedPinState.InGrace) })
            info.Created = pin.Created.ToMessage();

        switch (view.State)
        {
            case TrackedPinState.Unpinned or TrackedPinState.Deferred or TrackedPinState.InGrace:
                info.Timestamp = time.GetUtcNow().ToMessage();
                break;
            case TrackedPinState.Pinned or TrackedPinState.UnexpectedlyUnpinned:
                // Settled: as old as the pin itself, with nothing counted (13.4).
                info.Timestamp = info.Created;
                ResolveStatus(info, pin!, answer);
                info.FetchRoute = info.Status == TrackerStatus.Pinned ? pin!.Route : default;
                break;
            case TrackedPinState.Remote or TrackedPinState.Retained or TrackedPinState.Sharded:
                info.Timestamp = info.Created;
                info.Error = view.State != TrackedPinState.Sharded ? view.Error : string.Empty;
                break;
            default:
                info.Timestamp = view.Since.ToMessage();
                info.Error = view.Error;
                info.AttemptCount = view.Attempts;
                info.PriorityPin = view.Priority;
                info.FetchRoute = view.Route;
                break;
        }

        return info;
    }

    /// <summary>Status from the tracker alone, without a query to the IPFS daemon.</summary>
    public PinStatus View(Cid cid) => tracker.View(cid);

    public static TrackerStatus StatusOf(TrackedPinState state) => state switch
    {
        TrackedPinState.Pinned => TrackerStatus.Pinned,
        TrackedPinState.PinQueued => TrackerStatus.PinQueued,
        TrackedPinState.PinError => TrackerStatus.PinError,
        TrackedPinState.UnpinQueued => TrackerStatus.UnpinQueued,
        TrackedPinState.UnpinError => TrackerStatus.UnpinError,
        TrackedPinState.Remote or TrackedPinState.Retained => TrackerStatus.Remote,
        TrackedPinState.Sharded => TrackerStatus.Sharded,
        TrackedPinState.UnexpectedlyUnpinned => TrackerStatus.UnexpectedlyUnpinned,
        TrackedPinState.Pinning => TrackerStatus.Pinning,
        TrackedPinState.Unpinning => TrackerStatus.Unpinning,
        _ => TrackerStatus.Unpinned,
    };

    private static void ResolveStatus(PinInfo info, TrackedPin pin, PinCheckResult? answer)
    {
        if (answer is { Error: { } error })
        {
            info.Status = TrackerStatus.ClusterError;
            info.Error = error;
            return;
        }

        if (answer is { } word)
            info.Status = pin.IsSatisfiedBy(word.Kind) ? TrackerStatus.Pinned : TrackerStatus.UnexpectedlyUnpinned;
        if (info.Status == TrackerStatus.UnexpectedlyUnpinned)
            info.Error = LostError;
    }
}
