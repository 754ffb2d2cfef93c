using Cluster.Contracts;
using Cluster.Storage;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus;

/// <summary>Failures as gRPC statuses; the texts are what users get.</summary>
internal static class GrpcErrors
{
    internal static StatusCode CodeOf(ClusterErrorKind kind) => kind switch
    {
        ClusterErrorKind.InvalidArgument => StatusCode.InvalidArgument,
        ClusterErrorKind.NotFound => StatusCode.NotFound,
        ClusterErrorKind.FailedPrecondition => StatusCode.FailedPrecondition,
        ClusterErrorKind.ResourceExhausted => StatusCode.ResourceExhausted,
        ClusterErrorKind.Unavailable => StatusCode.Unavailable,
        ClusterErrorKind.NotTrusted or ClusterErrorKind.Denied => StatusCode.PermissionDenied,
        ClusterErrorKind.AlreadyExists => StatusCode.AlreadyExists,
        ClusterErrorKind.Unimplemented => StatusCode.Unimplemented,
        _ => StatusCode.Internal,
    };

    internal static Grpc.Core.Status StatusOf(Exception failure, ILogger logger)
    {
        switch (failure)
        {
            case ClusterException e:
                return new Grpc.Core.Status(CodeOf(e.Kind), e.Message, e);
            case RpcException e:
                return e.Status;
            case OperationCanceledException or (IOException and not ({ HResult: > 0 } or FileNotFoundException or DirectoryNotFoundException)):
                // The other side is gone; the disk's failures have a type of their own, or the system's error number.
                return new Grpc.Core.Status(StatusCode.Cancelled, "the call was cancelled");
            case StorageException e:
                return new Grpc.Core.Status(StatusCode.Internal, $"the state cannot be read: {e.Message}", e);
            default:
                ClusterLog.UnexpectedFailure(logger, failure);
                return new Grpc.Core.Status(StatusCode.Internal, failure.Message, failure);
        }
    }

    /// <summary>Maps errors of other services to exceptions of this one.</summary>
    internal static Exception ToCluster(RpcException failure, string service)
    {
        var text = failure.Status.Detail.Length > 0 ? failure.Status.Detail : $"the {service} answered {failure.StatusCode}";
        var kind = failure.StatusCode switch
        {
            StatusCode.Cancelled => (ClusterErrorKind?)null,
            StatusCode.InvalidArgument => ClusterErrorKind.InvalidArgument,
            StatusCode.NotFound => ClusterErrorKind.NotFound,
            StatusCode.FailedPrecondition => ClusterErrorKind.FailedPrecondition,
            StatusCode.ResourceExhausted => ClusterErrorKind.ResourceExhausted,
            StatusCode.Unavailable or StatusCode.DeadlineExceeded => ClusterErrorKind.Unavailable,
            StatusCode.Unimplemented => ClusterErrorKind.Unimplemented,
            _ => ClusterErrorKind.Internal,
        };
        return kind is { } known
            ? new ClusterException(known, failure.GetCause(), text, failure) { Facts = failure.GetFacts() }
            : new OperationCanceledException(text, failure);
    }

    /// <summary>Returns the exception that another peer has reported with <see cref="ItemOf"/>.</summary>
    internal static ClusterException ToCluster(V1.ItemError error)
    {
        var kinds = Enum.GetValues<ClusterErrorKind>().Except([ClusterErrorKind.NotTrusted]).Where(kind => (int)CodeOf(kind) == error.Code);
        return new(kinds.FirstOrDefault(ClusterErrorKind.Internal), error.GetCause(), error.Message) { Facts = error.Facts };
    }

    internal static V1.ItemError ItemOf(Exception failure, ILogger logger)
    {
        var status = StatusOf(failure, logger);
        var item = new V1.ItemError { Code = (int)status.StatusCode, Message = status.Detail, Cause = failure.GetCause().ToName() };
        item.Facts.Add(failure.GetFacts().ToDictionary());
        return item;
    }

    /// <summary>
    /// Runs an endless stream until the caller goes or the service is shutting down; then the caller gets UNAVAILABLE and comes again. Without
    /// it a stop would wait for streams that never end.
    /// </summary>
    internal static async Task RunUntilStoppingAsync(this IHostApplicationLifetime lifetime, ServerCallContext context, Func<CancellationToken, Task> stream)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        try
        {
            await stream(ending.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or RpcException or InvalidOperationException && lifetime.ApplicationStopping.IsCancellationRequested)
        {
            throw new ClusterException(ClusterErrorKind.Unavailable, "the service is shutting down", e);
        }
    }
}
