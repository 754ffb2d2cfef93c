using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Converts counted and scrubbed copies. The enums of both contracts have the same numbers.</summary>
internal static class CopyMapper
{
    public static CountCopiesResponse ToMessage(V1.CountCopiesResponse count) => new()
    {
        Pins = new()
        {
            Healthy = count.Pins.GetValueOrDefault((int)V1.PinHealth.Healthy),
            Misplaced = count.Pins.GetValueOrDefault((int)V1.PinHealth.Misplaced),
            Degraded = count.Pins.GetValueOrDefault((int)V1.PinHealth.Degraded),
            Unavailable = count.Pins.GetValueOrDefault((int)V1.PinHealth.Unavailable),
            Pending = count.Pins.GetValueOrDefault((int)V1.PinHealth.Pending),
            Unfetched = count.Pins.GetValueOrDefault((int)V1.PinHealth.Unfetched),
        },
        Peers = { count.Peers.Select(ToMessage) },
    };

    public static CountedPin ToMessage(V1.CountedPin pin) => new()
    {
        Cid = ApiFields.FormatCid(pin.Cid),
        Name = pin.Name,
        Health = (Contracts.Api.V1.PinHealth)pin.Health,
        Good = pin.Good,
        Needed = pin.Needed,
        LacksSecondCopy = pin.LacksSecondCopy,
        Copies = { pin.Holders.Select(ToMessage) },
    };

    public static PeerScrub ToMessage(V1.ScrubPeersResponse.Types.Item item) => new()
    {
        Peer = ApiFields.FormatPeer(item.Peer),
        Copies = item.Progress.Copies.ToApi(),
        SizeBytes = item.Progress.Bytes.ToApi(),
        Remaining = item.Progress.Remaining.ToApi(),
        RemainingBytes = item.Progress.RemainingBytes.ToApi(),
        Damaged = item.Progress.Damaged.ToApi(),
        Damage = item.Progress.Damage,
        Healed = item.Progress.Healed.ToApi(),
        PassBytes = (item.Progress.PassBytes > 0 ? item.Progress.PassBytes : item.Progress.Bytes).ToApi(),
        SecondsLeft = item.Progress.SecondsLeft,
        Error = item.Progress.Error,
    };

    private static PeerCopies ToMessage(V1.CountCopiesResponse.Types.Holder holder) => new()
    {
        Peer = holder.Peer.ToApi(),
        State = (PeerState)holder.Presence,
        Error = holder.Error,
        Good = holder.Copies.GetValueOrDefault((int)V1.CopyState.Good),
        Retained = holder.Copies.GetValueOrDefault((int)V1.CopyState.Retained),
        Waiting = holder.Copies.GetValueOrDefault((int)V1.CopyState.Waiting),
        Failed = holder.Copies.GetValueOrDefault((int)V1.CopyState.Failed),
        Damaged = holder.Copies.GetValueOrDefault((int)V1.CopyState.Damaged),
        Absent = holder.Copies.GetValueOrDefault((int)V1.CopyState.Absent),
        Unknown = holder.Copies.GetValueOrDefault((int)V1.CopyState.Unknown),
        Follower = holder.Follower,
        Sampled = holder.Sampled,
    };

    private static CountedCopy ToMessage(V1.CountedPin.Types.Holder holder) => new()
    {
        Peer = holder.Peer.ToApi(),
        Health = (CopyHealth)holder.Copy.State,
        Error = holder.Copy.Error,
        SizeBytes = holder.Copy.Size.ToApi(),
        ChangeTime = holder.Copy.Since.ToApi(),
        CheckTime = holder.Copy.CheckedAt.ToApi(),
        Verified = holder.Copy.Verified,
    };
}
