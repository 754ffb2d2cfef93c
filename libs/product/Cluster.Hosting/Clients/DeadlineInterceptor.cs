using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Cluster.Hosting.Clients;

/// <summary>Adds a deadline to unary calls without one. Streams are not limited.</summary>
internal sealed class DeadlineInterceptor(TimeProvider clock) : Interceptor
{
    /// <summary>
    /// Longer than any short call; the longest is resolving a name, with the IPFS daemon's 5 minutes. A call whose time depends on the size
    /// of content or the speed of a link must use <see cref="WatchedCalls"/> instead.
    /// </summary>
    public static readonly TimeSpan Default = TimeSpan.FromMinutes(6);

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context, AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        if (context.Options.Deadline is null)
            context = new(context.Method, context.Host, context.Options.WithDeadline(clock.GetUtcNow().UtcDateTime + Default));
        return continuation(request, context);
    }
}
