using System.Text;
using Libp2p;

namespace Cluster.Consensus.Serving;

/// <summary>The dialling side of the <see cref="ContentProtocol"/>, however the gateway service is connected to it.</summary>
internal static class Tunnel
{
    /// <summary>Opens a stream to a holder and sends on it at once. The receiving begins when the holder has accepted it.</summary>
    /// <returns>Null if the holder has ended the stream in good order, and otherwise an error that readers may see.</returns>
    public static async Task<string?> RunAsync(
        Libp2pHost host,
        PeerId peer,
        Func<PeerStream, CancellationToken, Task> sendAsync,
        Func<PeerStream, CancellationToken, Task> receiveAsync,
        CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            await using var stream = await host.NewStreamAsync(peer, ContentProtocol.Protocol, ended.Token);
            var sending = sendAsync(stream, ended.Token);
            try
            {
                if (await stream.Input.ReadFrameBytesAsync(ContentProtocol.MaxGreetingBytes, ended.Token) is { Length: > 0 } refusal)
                    return Encoding.UTF8.GetString(refusal);
                await receiveAsync(stream, ended.Token);
                return null;
            }
            finally
            {
                // Only a reset makes the holder stop sending.
                stream.Reset();
                await ended.CancelAsync();

                // Whatever stops the sending also ends the receiving, which has reported it.
                await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The addresses in the error of a dial are not for the readers of a public gateway.
            return error is DialException ? "it cannot be reached" : error.Message;
        }
    }
}
