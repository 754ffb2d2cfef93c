using System.Runtime.CompilerServices;
using Grpc.Core;
using Libp2p;

namespace Cluster.Consensus.PeerCalls;

/// <summary>Queues calls, limits their time and turns their failures into results, whatever the transport is. Thread-safe.</summary>
public sealed partial class PeerCallClient(IPeerTransport transport, PeerCallServer local, TimeProvider time, ILogger logger) : IPeerCalls
{
    /// <summary>A peer rejects a stream above its limit before it reads the request, so every method is safe to repeat.</summary>
    private static readonly TimeSpan[] BusyRetryDelays =
        [TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(500)];

    private readonly StreamQueue _queue = new(time);

    /// <inheritdoc/>
    public PeerId LocalPeer => transport.LocalPeer;

    /// <inheritdoc/>
    public bool IsConnected(PeerId peer) => transport.IsConnected(peer);

    /// <inheritdoc/>
    public TimeSpan? GetRoundTrip(PeerId peer) => transport.GetRoundTrip(peer);

    /// <inheritdoc/>
    public async Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class
    {
        await foreach (var result in StreamAsync(peer, method, request, cancellationToken))
            return result;
        return new(new PeerError(PeerFailure.Unreachable, "it sent no response"));
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<PeerResult<TResponse>> StreamAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class
    {
        using var limit = new CallLimit(method, time, cancellationToken);
        var source = peer == LocalPeer
            ? ReadLocalAsync(method, request, limit.Token)
            : ReadRemoteAsync(peer, method, request, limit, cancellationToken);
        await using var responses = source.GetAsyncEnumerator(CancellationToken.None);
        while (true)
        {
            PeerResult<TResponse> result;
            try
            {
                if (!await responses.MoveNextAsync())
                    break;
                result = new(responses.Current);
            }
            catch (Exception error)
            {
                cancellationToken.ThrowIfCancellationRequested();
                result = new(limit.HasExpired ? PeerError.TimedOut : Classify(error, method));
            }

            // The time that the caller spends on a response is not the peer's.
            limit.Suspend();
            yield return result;
            if (!result.Succeeded)
                break;
            limit.Restart();
        }
    }

    [LoggerMessage(4100, LogLevel.Error, "a call of {Protocol} failed unexpectedly")]
    private static partial void CallCrashed(ILogger logger, Exception exception, string protocol);

    private async IAsyncEnumerable<TResponse> ReadLocalAsync<TRequest, TResponse>(
        PeerMethod<TRequest, TResponse> method, TRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class
    {
        await foreach (var response in local.ServeLocalAsync(LocalPeer, method, request, cancellationToken))
            yield return response;
    }

    private async IAsyncEnumerable<TResponse> ReadRemoteAsync<TRequest, TResponse>(
        PeerId peer,
        PeerMethod<TRequest, TResponse> method,
        TRequest request,
        CallLimit limit,
        [EnumeratorCancellation] CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class
    {
        limit.Suspend();
        using var turn = await _queue.EnterAsync(peer, method, cancellationToken);
        limit.Restart();
        await using var frames = await OpenAsync(peer, method, method.Request.Encode(request), limit);
        if (frames is null)
            yield break;
        do
        {
            var response = method.Response.Decode(frames.Current);
            if (method.Refusal is { } refusal && refusal.Matches(response))
                throw new PeerError(PeerFailure.NotTrusted, refusal.Reason).ToException();
            turn.Advance();
            yield return response;
        }
        while (await frames.MoveNextAsync());
    }

    /// <summary>Sends a request. Returns the responses positioned on the first one, or null if there is none.</summary>
    private async Task<IAsyncEnumerator<byte[]>?> OpenAsync(PeerId peer, PeerMethod method, byte[] request, CallLimit limit)
    {
        var cancellationToken = limit.Token;
        for (var attempt = 0; ; attempt++)
        {
            var exchange = limit.Watch is { } watch
                ? transport.TransferAsync(peer, method, request, watch)
                : transport.ExchangeAsync(peer, method, request, cancellationToken);
            var frames = exchange.GetAsyncEnumerator(cancellationToken);
            var hasResponse = false;
            try
            {
                hasResponse = await frames.MoveNextAsync();
                return hasResponse ? frames : null;
            }
            catch (ClusterException error) when (error.PeerError?.Kind == PeerFailure.Busy && attempt < BusyRetryDelays.Length)
            {
                await Task.Delay(BusyRetryDelays[attempt], time, cancellationToken);
            }
            finally
            {
                if (!hasResponse)
                    await frames.DisposeAsync();
            }
        }
    }

    private PeerError Classify(Exception error, PeerMethod method)
    {
        switch (error)
        {
            case ClusterException { PeerError: { } known }:
                return known;
            case OperationCanceledException or TimeoutException or RpcException { StatusCode: StatusCode.DeadlineExceeded }:
                return PeerError.TimedOut;
            default:
                if (!Failures.IsExpected(error))
                    CallCrashed(logger, error, method.Protocol);
                return new(PeerFailure.Unreachable, Failures.ToClusterException(error).Message);
        }
    }
}
