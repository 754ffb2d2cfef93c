using Cluster.Contracts;
using GoRpc;
using GoRpc.Msgpack;
using Libp2p;

namespace Cluster.Consensus.PeerRpc;

/// <summary>Maps errors of calls to other peers to exceptions; users see the messages.</summary>
internal static class PeerRpcErrors
{
    internal static ClusterException ToClusterException(Exception failure) => failure switch
    {
        ClusterException known => known,
        PeerCallException { Kind: CallErrorKind.Authorization } refused => new(ClusterErrorKind.NotTrusted, refused.Message, refused),
        PeerCallException { Kind: CallErrorKind.Server } unknown
            when OlderPeerErrors.Recognize(unknown.Message) == ErrorCause.UnknownMethod =>
            new(ClusterErrorKind.Unimplemented, unknown.Message, unknown),
        PeerCallException answered =>
            new(ClusterErrorKind.Internal, ErrorCauses.Resolve(answered.Cause, answered.Message), answered.Message, answered),
        DialException dial => new(ClusterErrorKind.Unavailable, ErrorCause.PeerUnreachable, DialErrorMessages.GetMessage(dial), dial),
        OperationCanceledException or TimeoutException => new(ClusterErrorKind.Unavailable, "context deadline exceeded", failure),
        MsgpackException damaged => new(ClusterErrorKind.Internal, damaged.Message, damaged),
        IOException broken => new(ClusterErrorKind.Unavailable, broken.Message, broken),
        _ => new(ClusterErrorKind.Internal, failure.Message, failure),
    };
}
