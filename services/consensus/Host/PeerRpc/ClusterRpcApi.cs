using System.Runtime.CompilerServices;
using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Contracts;
using Cluster.Model;
using GoRpc;
using GoRpc.Msgpack;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>The methods of <c>Cluster</c> that others may call.</summary>
internal static class ClusterRpcApi
{
    private static readonly TimeSpan CallDeadline = TimeSpan.FromSeconds(60);

    /// <summary>As the default of <c>repogc_timeout</c>.</summary>
    private static readonly TimeSpan CollectionDeadline = TimeSpan.FromHours(24);

    internal static IEnumerable<RpcMethod> Of(PeerRpcDependencies parts) =>
    [
        new UnaryMethod<bool, V1.PeerInfo>(
            Id("ID"), RpcPolicy.Open, EmptyCodec.Read, WritePeer, ZeroPeer, (_, _, token) => parts.Self.DescribeAsync(token), CallDeadline),
        new ServerStreamingMethod<bool, V1.PeerInfo>(
            Id("IDStream"), RpcPolicy.Open, null, WritePeer, (_, _, token) => OneAsync(parts.Self, token)),
        new UnaryMethod<bool, string>(
            Id("Version"), RpcPolicy.Open, EmptyCodec.Read, PeerCodec.WriteVersion, static output => PeerCodec.WriteVersion(output, string.Empty),
            (_, _, _) => new(LocalPeer.Version), CallDeadline),
        new UnaryMethod<PeerId, V1.PeerInfo>(
            Id("PeerAdd"), RpcPolicy.Open, ReadPeerId, WritePeer, ZeroPeer, (_, peer, token) => new(parts.Membership.AddAsync(peer, token)), CallDeadline),
        new ServerStreamingMethod<bool, V1.PeerInfo>(
            Id("Peers"), RpcPolicy.Trusted, null, WritePeer, (_, _, token) => parts.Membership.DescribeAllAsync(token)),
        new UnaryMethod<PeerId, bool>(
            Id("PeerRemove"), RpcPolicy.Trusted, ReadPeerId, static (output, _) => EmptyCodec.Write(output), EmptyCodec.Write,
            async (_, peer, token) =>
            {
                await parts.Membership.RemoveAsync(peer, token);
                return true;
            },
            CallDeadline),
        new ServerStreamingMethod<bool, PinInfoPage>(
            Id("RecoverAllLocal"), RpcPolicy.Trusted, null, PinTrackerRpcApi.Rows(parts),
            (_, _, token) => parts.Tracker.RecoverAllAsync(parts.Consensus.State.Totals.Sequence, token)),
        new UnaryMethod<Cid, V1.PinInfo>(
            Id("RecoverLocal"), RpcPolicy.Trusted, PinTrackerRpcApi.ReadCid, PinTrackerRpcApi.WriteRow(parts), PinTrackerRpcApi.ZeroRow,
            async (_, cid, token) => PinTrackerRpcApi.WithGlobalFields(await parts.Status.RecoverAsync(PinScope.All, PinTrackerRpcApi.Defined(cid), local: true, token)), CallDeadline),
        new UnaryMethod<bool, RepoGc>(
            Id("RepoGCLocal"), parts.Options.RepoGcClosed ? RpcPolicy.Closed : RpcPolicy.Trusted, EmptyCodec.Read, IpfsCodec.Write, static output => IpfsCodec.Write(output, new RepoGc()),
            async (_, _, token) => new RepoGc
            {
                Peer = parts.Self.Id,
                PeerName = parts.Self.Name,
                Keys = [.. (await parts.Daemon.RepoGcAsync(token)).Select(PeerInfoMapper.ToModel)],
            },
            CollectionDeadline),
    ];

    private static ServiceId Id(string method) => new("Cluster", method);

    private static void WritePeer(MsgpackWriter output, V1.PeerInfo info) => PeerCodec.Write(output, info.ToModel());

    private static void WritePeer(ReplyWriter replies, V1.PeerInfo info) => WritePeer(replies.Next(), info);

    private static void ZeroPeer(MsgpackWriter output) => PeerCodec.Write(output, new PeerInfo());

    private static PeerId ReadPeerId(ref MsgpackReader reader) => reader.Peer();

    private static async IAsyncEnumerable<V1.PeerInfo> OneAsync(LocalPeer self, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return await self.DescribeAsync(cancellationToken);
    }
}
