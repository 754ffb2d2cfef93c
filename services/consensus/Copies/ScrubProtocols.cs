using Google.Protobuf;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>The libp2p protocols of scrubbing: one length-prefixed request, then one response.</summary>
internal static class ScrubProtocols
{
    public const string Scrub = "/cluster-micro/scrub/1.0.0";
    public const string Block = "/cluster-micro/block/1.0.0";

    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    private const int MaxRequestBytes = 64 << 10;

    // Twice the largest block that IPFS daemons exchange.
    private const int MaxResponseBytes = 4 << 20;

    public static async Task<byte[]> RequestAsync(
        Libp2pHost host, PeerId peer, string protocol, IMessage request, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(RequestTimeout, host.Options.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        await using var stream = await host.NewStreamAsync(peer, protocol, ended.Token);
        stream.Output.WriteFrame(request.ToByteArray());
        await stream.Output.FlushAsync(ended.Token);
        return await stream.Input.ReadFrameBytesAsync(MaxResponseBytes, ended.Token) ?? throw new IOException("it sent no response");
    }

    public static async Task ServeAsync(
        Libp2pHost host,
        PeerStream stream,
        Func<PeerId, byte[], CancellationToken, Task<IMessage>> respond,
        CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(RequestTimeout, host.Options.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stream.Aborted, cancellationToken);
        try
        {
            var request = await stream.Input.ReadFrameBytesAsync(MaxRequestBytes, ended.Token);
            stream.Output.WriteFrame((await respond(stream.RemotePeer, request ?? [], ended.Token)).ToByteArray());
            await stream.Output.FlushAsync(ended.Token);
            await stream.CloseWriteAsync();
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or Grpc.Core.RpcException)
        {
            // The other peer reports the error.
            stream.Reset();
        }
    }
}
