using System.Diagnostics;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Cluster.Hosting.Telemetry;

/// <summary>Gives each gRPC call that belongs to a trace a span. Only registered while spans are exported.</summary>
internal sealed class TracingInterceptor : Interceptor
{
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        using var span = Start(context);
        try
        {
            return await continuation(request, context);
        }
        catch (Exception error)
        {
            span.SetFailed(Reason(error));
            throw;
        }
    }

    public override async Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, ServerCallContext context, ClientStreamingServerMethod<TRequest, TResponse> continuation)
    {
        using var span = Start(context);
        try
        {
            return await continuation(requestStream, context);
        }
        catch (Exception error)
        {
            span.SetFailed(Reason(error));
            throw;
        }
    }

    public override async Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context, ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        using var span = Start(context);
        try
        {
            await continuation(request, responseStream, context);
        }
        catch (Exception error)
        {
            span.SetFailed(Reason(error));
            throw;
        }
    }

    public override async Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        using var span = Start(context);
        try
        {
            await continuation(requestStream, responseStream, context);
        }
        catch (Exception error)
        {
            span.SetFailed(Reason(error));
            throw;
        }
    }

    /// <summary>Turns "/ipfscluster.v1.Monitor/SendInformers" into "monitor/SendInformers".</summary>
    internal static string Name(string method)
    {
        var slash = method.LastIndexOf('/');
        var service = method.AsSpan(0, slash);
        service = service[(service.LastIndexOf('.') + 1)..];
        return string.Concat(service.ToString().ToLowerInvariant(), method.AsSpan(slash));
    }

    private static Activity? Start(ServerCallContext context) =>
        context.RequestHeaders.GetValue(Tracing.Header) is { Length: > 0 } parent ? Tracing.Continue(Name(context.Method), parent) : null;

    private static string Reason(Exception error) => error is RpcException rpc ? rpc.Status.Detail : error.Message;
}
