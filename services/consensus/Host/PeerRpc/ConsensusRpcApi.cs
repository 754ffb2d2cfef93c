using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Consensus.Replication;
using Cluster.Model;
using GoRpc;
using GoRpc.Msgpack;
using Libp2p;

namespace Cluster.Consensus.PeerRpc;

/// <summary>
/// The methods of <c>Consensus</c> for other peers: in Raft mode they forward to the leader; otherwise a trusted peer lets this one write prepared operations.
/// </summary>
internal static class ConsensusRpcApi
{
    private static readonly TimeSpan CallDeadline = TimeSpan.FromSeconds(60);

    internal static IEnumerable<RpcMethod> Of(PeerRpcDependencies parts) =>
    [
        Write("LogPin", parts, StateOperation.Put),
        Write("LogUnpin", parts, static pin => StateOperation.Remove(pin.Cid)),
        Change("AddPeer", (peer, token) => parts.Consensus.AddPeerAsync(peer, token)),
        Change("RmPeer", (peer, token) => parts.Consensus.RemovePeerAsync(peer, token)),
    ];

    private static ServiceId Id(string method) => new("Consensus", method);

    private static UnaryMethod<Pin, bool> Write(string method, PeerRpcDependencies parts, Func<Pin, StateOperation> operation) => new(
        Id(method), RpcPolicy.Trusted, ReadPin, static (output, _) => EmptyCodec.Write(output), EmptyCodec.Write,
        async (_, pin, token) =>
        {
            await parts.Operations.WriteAsync(PinScope.All, pin.Cid, [operation(pin)], token);
            return true;
        },
        CallDeadline);

    private static UnaryMethod<PeerId, bool> Change(string method, Func<PeerId, CancellationToken, Task> change) => new(
        Id(method), RpcPolicy.Trusted, static (ref MsgpackReader reader) => reader.Peer(), static (output, _) => EmptyCodec.Write(output), EmptyCodec.Write,
        async (_, peer, token) =>
        {
            await change(peer, token);
            return true;
        },
        CallDeadline);

    private static Pin ReadPin(ref MsgpackReader reader)
    {
        var pin = PinCodec.Read(ref reader);
        return pin.Cid.IsDefined ? pin : throw new MsgpackException("a pin without a CID");
    }
}
