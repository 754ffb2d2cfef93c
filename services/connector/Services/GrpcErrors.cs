using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.IpfsUploads;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Connector.Services;

/// <summary>Maps errors of the IPFS daemon to gRPC status codes.</summary>
internal static class GrpcErrors
{
    public static StatusCode Code(Exception failure) => failure switch
    {
        RpcException rpc => rpc.StatusCode,
        OperationCanceledException => StatusCode.Cancelled,
        KuboUnreachableException => StatusCode.Unavailable,
        KuboTimeoutException => StatusCode.DeadlineExceeded,
        ContentPathException or EmptyBlockStreamException => StatusCode.InvalidArgument,
        ConfigKeyException => StatusCode.NotFound,
        UnpinDisabledException => StatusCode.FailedPrecondition,
        NotBatchedException => StatusCode.Aborted,
        KuboException => StatusCode.Unknown,
        _ => StatusCode.Internal,
    };

    /// <summary>Returns the status for an error of <c>resolve</c>; null if the path is not its cause.</summary>
    public static StatusCode? GetPathCode(KuboErrorCause cause) => cause switch
    {
        KuboErrorCause.PathNotFound or KuboErrorCause.NameNotFound => StatusCode.NotFound,
        KuboErrorCause.InvalidPath => StatusCode.InvalidArgument,
        _ => null,
    };

    /// <summary>Returns the result of a batched call that the IPFS daemon has failed.</summary>
    public static ConnectorCallResult ToResult(KuboException error) => new()
    {
        Error = new() { Code = (int)Code(error), Message = error.Message, Cause = KuboCauses.Get(error).ToName() },
        PinFailure = error.Cause switch
        {
            KuboErrorCause.DiskFull or KuboErrorCause.NoRoom => PinFailure.NoSpace,
            KuboErrorCause.NoProgress => PinFailure.ContentNotFound,
            _ => PinFailure.Unspecified,
        },
    };

    public static RpcException Rpc(Exception failure) =>
        failure as RpcException ?? new Status(Code(failure), failure.Message, failure).ToException(KuboCauses.Get(failure));

    /// <summary>Runs a call until its client or the process ends it, and maps its errors.</summary>
    public static async Task<T> MapAsync<T>(ServerCallContext context, IHostApplicationLifetime application, Func<CancellationToken, Task<T>> call)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, application.ApplicationStopping);
        try
        {
            return await call(ended.Token);
        }
        catch (Exception error) when (error is KuboException or OperationCanceledException)
        {
            throw Rpc(error);
        }
    }

    public static RpcException BadArgument(string what) => new(new Status(StatusCode.InvalidArgument, what));
}
