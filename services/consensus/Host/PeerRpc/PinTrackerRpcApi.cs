using Cluster.Consensus.Clients;
using Cluster.Model;
using Google.Protobuf;
using GoRpc;
using GoRpc.Msgpack;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>The methods of <c>PinTracker</c> that others may call.</summary>
internal static class PinTrackerRpcApi
{
    private static readonly TimeSpan CallDeadline = TimeSpan.FromSeconds(60);

    internal static IEnumerable<RpcMethod> Of(PeerRpcDependencies parts) =>
    [
        new UnaryMethod<Cid, V1.PinInfo>(
            Id("Status"), RpcPolicy.Trusted, ReadCid, WriteRow(parts), ZeroRow,
            (_, cid, token) => cid.IsDefined
                ? parts.Tracker.StatusAsync(cid, parts.Consensus.State.LastChangeOf(cid), token)
                : new(parts.Reports.Create(parts.Self.Id, V1.TrackerStatus.Unpinned)),
            CallDeadline),
        new UnaryMethod<Cid, V1.PinInfo>(
            Id("Recover"), RpcPolicy.Trusted, ReadCid, WriteRow(parts), ZeroRow,
            (_, cid, token) => parts.Tracker.RecoverAsync(Defined(cid), parts.Consensus.State.LastChangeOf(cid), token), CallDeadline),
        StatusAll(Id("StatusAll"), parts),
        StatusAll(RemotePinTracker.SortedStatusAll, parts),
    ];

    /// <summary>Writes the rows of a tracker's pages, for one call.</summary>
    internal static Action<ReplyWriter, PinInfoPage> Rows(PeerRpcDependencies parts) => (replies, page) =>
    {
        var rows = new PinInfoMsgpackWriter(parts.Reports.IdentityOf(parts.Self.Id));
        var fields = new ProtobufReader(page.Message.Span);
        while (fields.Next())
        {
            if (fields.Field == V1.TrackerStatusAllResponse.ItemsFieldNumber)
                rows.Write(fields.Content, replies.Next());
        }
    };

    /// <summary>Writes a single status of this peer.</summary>
    internal static Action<MsgpackWriter, V1.PinInfo> WriteRow(PeerRpcDependencies parts) => (output, info) =>
        new PinInfoMsgpackWriter(parts.Reports.IdentityOf(parts.Self.Id)).Write(info.ToByteArray(), output);

    /// <summary>Writes the zero status that follows an error.</summary>
    internal static void ZeroRow(MsgpackWriter output)
    {
        output.MapHeader(1);
        output.Text("c");
        output.Nil();
    }

    /// <summary>A status of this peer alone as its tracker gave it: what the global form has taken out is put back.</summary>
    internal static V1.PinInfo WithGlobalFields(V1.GlobalPinInfo global)
    {
        var info = global.Peers[0];
        info.Cid = global.Cid;
        info.Name = global.Name;
        info.Created = global.Created;
        info.InPinset = global.InPinset;
        info.Allocations.Add(global.Allocations);
        info.Origins.Add(global.Origins);
        info.Metadata.Add(global.Metadata);
        return info;
    }

    /// <summary>Returns the CID, or throws if it is undefined.</summary>
    internal static Cid Defined(Cid cid) => cid.IsDefined ? cid : throw new ClusterException(ClusterErrorKind.InvalidArgument, "the CID is undefined");

    internal static Cid ReadCid(ref MsgpackReader reader) => reader.Cid();

    private static ServiceId Id(string method) => new("PinTracker", method);

    private static ServerStreamingMethod<int, PinInfoPage> StatusAll(ServiceId id, PeerRpcDependencies parts) => new(
        id, RpcPolicy.Trusted, static (ref MsgpackReader reader) => reader.Int32(), Rows(parts),
        (_, mask, token) => parts.Tracker.StatusAllAsync(mask, parts.Consensus.State.Totals.Sequence, token));
}
