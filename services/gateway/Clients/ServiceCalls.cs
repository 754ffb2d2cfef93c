using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.Clients;

/// <summary>Short forms of the calls of <see cref="ServiceClients"/>.</summary>
internal static class ServiceCalls
{
    public static Task<TResponse> SendAsync<TRequest, TResponse>(
        this ServiceClients clients,
        Func<TRequest, CallOptions, AsyncUnaryCall<TResponse>> method,
        TRequest request,
        CancellationToken cancellationToken)
        where TRequest : IMessage =>
        clients.UnaryAsync(typeof(TRequest).Name, options => method(request, options), ServiceClients.CallDeadline, cancellationToken);

    /// <summary>Sends a call that may read the whole pinset.</summary>
    public static Task<TResponse> SendLongAsync<TRequest, TResponse>(
        this ServiceClients clients,
        Func<TRequest, CallOptions, AsyncUnaryCall<TResponse>> method,
        TRequest request,
        CancellationToken cancellationToken)
        where TRequest : IMessage =>
        clients.UnaryAsync(typeof(TRequest).Name, options => method(request, options), ServiceClients.CountDeadline, cancellationToken);

    /// <summary>Reads a stream. Leaving it early cancels the call.</summary>
    public static async IAsyncEnumerable<TResponse> ReadAsync<TRequest, TResponse>(
        this ServiceClients clients,
        Func<TRequest, CallOptions, AsyncServerStreamingCall<TResponse>> method,
        TRequest request,
        [EnumeratorCancellation] CancellationToken cancellationToken)
        where TRequest : IMessage
    {
        var (call, hasMessage) = await clients.OpenListAsync(typeof(TRequest).Name, options => method(request, options), cancellationToken);
        using (call)
        {
            for (; hasMessage; hasMessage = await call.ResponseStream.MoveNext(cancellationToken))
                yield return call.ResponseStream.Current;
        }
    }
}
