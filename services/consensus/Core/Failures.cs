using Cluster.Consensus.PeerCalls;
using Cluster.Storage;
using Grpc.Core;

namespace Cluster.Consensus;

/// <summary>Classifies the exceptions of calls to other services and peers.</summary>
public static class Failures
{
    /// <summary>
    /// Returns whether the cause lies in a request, another service, another peer or the disk. Any other exception is a bug and is logged
    /// with its stack.
    /// </summary>
    public static bool IsExpected(Exception error) =>
        error is ClusterException or RpcException or StorageException or IOException or TimeoutException or OperationCanceledException;

    /// <summary>Returns the exception that users see. A cancellation counts as a timeout, so rule out your own first.</summary>
    public static ClusterException ToClusterException(Exception error) => error switch
    {
        ClusterException known => known,
        RpcException call => ToClusterException(GrpcErrors.ToCluster(call, "service")),
        OperationCanceledException or TimeoutException => PeerError.TimedOut.ToException(),
        IOException => new(ClusterErrorKind.Unavailable, error.Message, error),
        _ => new(ClusterErrorKind.Internal, error.Message, error),
    };
}
