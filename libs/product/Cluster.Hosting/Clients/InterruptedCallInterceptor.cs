using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Cluster.Hosting.Clients;

/// <summary>
/// Turns the lost connection of a call that is not among the <see cref="IdempotentMethods"/> into the status UNKNOWN. Callers repeat calls
/// after connection errors, and this one may have taken effect.
/// </summary>
internal sealed class InterruptedCallInterceptor : Interceptor
{
    public override AsyncUnaryCall<TOut> AsyncUnaryCall<TIn, TOut>(
        TIn request, ClientInterceptorContext<TIn, TOut> context, AsyncUnaryCallContinuation<TIn, TOut> continuation)
    {
        var call = continuation(request, context);
        return new(
            GuardAsync(call.ResponseAsync, context.Method.FullName),
            _ => call.ResponseHeadersAsync, _ => call.GetStatus(), _ => call.GetTrailers(), _ => call.Dispose(), call);
    }

    public override AsyncServerStreamingCall<TOut> AsyncServerStreamingCall<TIn, TOut>(
        TIn request, ClientInterceptorContext<TIn, TOut> context, AsyncServerStreamingCallContinuation<TIn, TOut> continuation)
    {
        var call = continuation(request, context);
        return IdempotentMethods.Contains(context.Method.FullName) ? call : new(
            new Reader<TOut>(call.ResponseStream, context.Method.FullName),
            _ => call.ResponseHeadersAsync, _ => call.GetStatus(), _ => call.GetTrailers(), _ => call.Dispose(), call);
    }

    private static async Task<T> GuardAsync<T>(Task<T> response, string method)
    {
        try
        {
            return await response;
        }
        catch (RpcException error) when (MayHaveArrived(error) && !IdempotentMethods.Contains(method))
        {
            var name = method[(method.LastIndexOf('/') + 1)..];
            throw new RpcException(new Status(
                StatusCode.Unknown,
                $"a service of this peer restarted during {name}, which may have taken effect. Check that before you repeat it"));
        }
    }

    /// <summary>Returns whether a connection was lost, in contrast to one that was never made and to an error of the service.</summary>
    private static bool MayHaveArrived(RpcException error) => error.Status.DebugException switch
    {
        HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError } => false,
        HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } => false,
        null or OperationCanceledException => false,
        _ => true,
    };

    private sealed class Reader<T>(IAsyncStreamReader<T> inner, string method) : IAsyncStreamReader<T>
    {
        public T Current => inner.Current;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => GuardAsync(inner.MoveNext(cancellationToken), method);
    }
}
