using System.Runtime.CompilerServices;
using Grpc.Core;
using Libp2p.Transfers;

namespace Cluster.Hosting.Clients;

/// <summary>Runs calls that may take any time, because the called service or IPFS daemon judges their progress itself.</summary>
public static class WatchedCalls
{
    /// <summary>Runs a call for as long as a neighbour shows signs of life.</summary>
    /// <param name="neighbour">The neighbour that does the work.</param>
    /// <param name="call">The call, which must end when its token is cancelled.</param>
    /// <param name="createError">Creates the exception for a silent neighbour, from a clause such as "no answer for 10 s".</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public static async Task<T> WhileAliveAsync<T>(
        this ILiveness neighbour, Func<CancellationToken, Task<T>> call, Func<string, Exception> createError, TimeProvider timeProvider,
        CancellationToken cancellationToken)
    {
        using var watch = new TransferWatch(neighbour, timeProvider, cancellationToken) { StuckTimeout = TimeSpan.MaxValue };
        try
        {
            return await call(watch.Token);
        }
        catch (Exception) when (watch.HasFailed)
        {
            // Each kind of call reports its cancellation in its own way.
            throw createError(watch.Reason);
        }
    }

    /// <summary>Makes a call with one response that only the silence of the service can end.</summary>
    /// <exception cref="RpcException">The call failed. Its status is DEADLINE_EXCEEDED if the service is silent.</exception>
    public static Task<T> CallAsync<T>(
        this ILiveness service, Func<CallOptions, AsyncUnaryCall<T>> send, TimeProvider timeProvider,
        CancellationToken cancellationToken) =>
        service.WhileAliveAsync(token => send(WithoutDeadline(token)).ResponseAsync, CreateError, timeProvider, cancellationToken);

    /// <summary>Returns the options of a watched call. One that states no deadline would get the default one from its channel.</summary>
    public static CallOptions WithoutDeadline(CancellationToken cancellationToken) => new(null, DateTime.MaxValue, cancellationToken);

    /// <summary>
    /// Makes a streaming call that only the silence of the service can end. One message may take very long on a slow link, and only the
    /// service sees its bytes, so it is left to the service to tell whether its own source is stuck.
    /// </summary>
    /// <exception cref="RpcException">The call failed. Its status is DEADLINE_EXCEEDED if the service is silent.</exception>
    public static async IAsyncEnumerable<T> ReadAsync<T>(
        this ILiveness service,
        Func<CancellationToken, AsyncServerStreamingCall<T>> open,
        TimeProvider timeProvider,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var watch = new TransferWatch(service, timeProvider, cancellationToken) { StuckTimeout = TimeSpan.MaxValue };
        using var call = open(watch.Token);
        while (await MoveNextAsync(call.ResponseStream, watch))
        {
            watch.Suspend();
            yield return call.ResponseStream.Current;
            watch.Resume();
        }
    }

    /// <summary>Returns the error of a call whose service is silent.</summary>
    public static RpcException CreateError(string reason) =>
        new(new(StatusCode.DeadlineExceeded, $"a service of the peer is frozen: {reason}"));

    private static async ValueTask<bool> MoveNextAsync<T>(IAsyncStreamReader<T> responses, TransferWatch watch)
    {
        try
        {
            return await responses.MoveNext(watch.Token);
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && watch.HasFailed)
        {
            throw CreateError(watch.Reason);
        }
    }
}
