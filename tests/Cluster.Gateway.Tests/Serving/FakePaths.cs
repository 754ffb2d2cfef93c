using System.Collections.Concurrent;
using Cluster.Contracts.V1;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>Answers every call of <c>FetchPaths</c> with the same blocks.</summary>
internal sealed class FakePaths : Interceptor
{
    public FetchPathsResponse Response { get; } = new();

    public ConcurrentQueue<ReadPathsRequest> Requests { get; } = [];

    public override AsyncUnaryCall<TOut> AsyncUnaryCall<TIn, TOut>(
        TIn request, ClientInterceptorContext<TIn, TOut> context, AsyncUnaryCallContinuation<TIn, TOut> continuation)
    {
        if (request is not FetchPathsRequest fetch)
            return continuation(request, context);
        Requests.Enqueue(fetch.Paths);
        return new(Task.FromResult((TOut)(object)Response), Task.FromResult(Metadata.Empty), () => default, () => [], () => { });
    }
}
