using Cluster.Hosting;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Cluster.Consensus.Users;

/// <summary>Sets the <see cref="CallerContext"/> of each call. Its methods are asynchronous so that the value ends with them.</summary>
internal sealed class CallerInterceptor : Interceptor
{
    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation)
    {
        CallerContext.Current = CallerHeader.Read(context.RequestHeaders);
        return await continuation(request, context);
    }

    public override async Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        ServerCallContext context,
        ClientStreamingServerMethod<TRequest, TResponse> continuation)
    {
        CallerContext.Current = CallerHeader.Read(context.RequestHeaders);
        return await continuation(requestStream, context);
    }

    public override async Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation)
    {
        CallerContext.Current = CallerHeader.Read(context.RequestHeaders);
        await continuation(request, responseStream, context);
    }

    public override async Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        CallerContext.Current = CallerHeader.Read(context.RequestHeaders);
        await continuation(requestStream, responseStream, context);
    }
}
