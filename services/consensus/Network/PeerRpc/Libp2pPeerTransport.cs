using System.Runtime.CompilerServices;
using Cluster.Consensus.PeerCalls;
using Libp2p;
using Libp2p.Transfers;

namespace Cluster.Consensus.PeerRpc;

/// <summary>Sends each call to another peer on a libp2p stream of its own. Thread-safe.</summary>
public sealed class Libp2pPeerTransport(Libp2pHost host) : IPeerTransport
{
    /// <inheritdoc/>
    public PeerId LocalPeer => host.Id;

    /// <inheritdoc/>
    public bool IsConnected(PeerId peer) => host.IsConnected(peer);

    /// <inheritdoc/>
    public TimeSpan? GetRoundTrip(PeerId peer) => host.FindConnection(peer)?.ShortestRoundTrip is { Ticks: > 0 } measured ? measured : null;

    /// <inheritdoc/>
    public TimeSpan? GetSilence(PeerId peer) => host.FindConnection(peer)?.Liveness.Silence;

    /// <inheritdoc/>
    public IAsyncEnumerable<byte[]> ExchangeAsync(PeerId peer, PeerMethod method, byte[] request, CancellationToken cancellationToken) =>
        RunAsync(peer, method, request, null, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<byte[]> TransferAsync(PeerId peer, PeerMethod method, byte[] request, TransferWatch watch) =>
        RunAsync(peer, method, request, watch, watch.Token);

    private async IAsyncEnumerable<byte[]> RunAsync(
        PeerId peer, PeerMethod method, byte[] request, TransferWatch? watch, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var stream = await TranslateErrorsAsync(host.NewStreamAsync(peer, method.Protocol, cancellationToken));
        stream.Class = method.Class;
        watch?.Follow(stream.Connection.Liveness, () => stream.Progress);
        var isComplete = false;
        try
        {
            var frame = await TranslateErrorsAsync(RequestAsync(stream, method, request, cancellationToken));
            while (frame is not null)
            {
                isComplete = !method.IsStreaming;
                yield return frame;
                frame = isComplete ? null : await TranslateErrorsAsync(ReadAsync(stream, method, cancellationToken));
            }

            isComplete = true;
        }
        finally
        {
            // Only a reset stops the other peer's handler, which frees the stream for the next caller.
            if (!isComplete)
                stream.Reset();
        }
    }

    private static async Task<byte[]?> RequestAsync(
        PeerStream stream, PeerMethod method, byte[] request, CancellationToken cancellationToken)
    {
        stream.Output.WriteFrame(request);
        await stream.Output.FlushAsync(cancellationToken);
        return await ReadAsync(stream, method, cancellationToken);
    }

    private static async Task<byte[]?> ReadAsync(PeerStream stream, PeerMethod method, CancellationToken cancellationToken) =>
        await stream.Input.ReadFrameBytesAsync(method.MaxResponseBytes, cancellationToken);

    private static async Task<T> TranslateErrorsAsync<T>(Task<T> operation)
    {
        try
        {
            return await operation;
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            PeerError failure = error switch
            {
                ProtocolNotSupportedException => PeerError.Unsupported,
                ResourceLimitException or StreamResetException { Code: StreamErrorCode.ResourceLimitExceeded } => PeerError.Busy,
                DialException dial => new(PeerFailure.Unreachable, DialErrorMessages.GetMessage(dial)),
                ObjectDisposedException => new(PeerFailure.Unreachable, "the contacted peer is shutting down"),
                _ => new(PeerFailure.Unreachable, error.Message),
            };
            throw failure.ToException();
        }
    }
}
