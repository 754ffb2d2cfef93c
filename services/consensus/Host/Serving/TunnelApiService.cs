using System.Text;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;

namespace Cluster.Consensus.Serving;

/// <summary>The contract <c>TunnelService</c>: the dialling side of the <see cref="ContentProtocol"/>.</summary>
internal sealed class TunnelApiService(Libp2pHost host, LocalIpfsGateway gateway, IHostApplicationLifetime lifetime)
    : TunnelService.TunnelServiceBase
{
    public override async Task<IpfsGateway> GetIpfsGateway(Empty request, ServerCallContext context)
    {
        try
        {
            return new() { Address = await gateway.GetAddressAsync(context.CancellationToken) };
        }
        catch (IOException error)
        {
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, error.Message, error);
        }
    }

    public override async Task OpenTunnel(
        IAsyncStreamReader<HttpData> requestStream, IServerStreamWriter<HttpData> responseStream, ServerCallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        try
        {
            if (!await requestStream.MoveNext(ended.Token))
                return;
            var peer = requestStream.Current.Peer.ToPeerId();
            await using var stream = await host.NewStreamAsync(peer, ContentProtocol.Protocol, ended.Token);
            var sending = SendAsync(requestStream, stream, ended.Token);
            try
            {
                await ReceiveAsync(stream, responseStream, ended.Token);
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
            throw new RpcException(new(StatusCode.Aborted, error is DialException ? "it cannot be reached" : error.Message));
        }
    }

    private static async Task SendAsync(IAsyncStreamReader<HttpData> requests, PeerStream stream, CancellationToken cancellationToken)
    {
        do
            await stream.Output.WriteAsync(requests.Current.Data.Memory, cancellationToken);
        while (await requests.MoveNext(cancellationToken));
        await stream.CloseWriteAsync();
    }

    private static async Task ReceiveAsync(PeerStream stream, IServerStreamWriter<HttpData> responses, CancellationToken cancellationToken)
    {
        if (await stream.Input.ReadFrameBytesAsync(ContentProtocol.MaxGreetingBytes, cancellationToken) is { Length: > 0 } error)
            throw new IOException(Encoding.UTF8.GetString(error));
        await ContentProtocol.CopyAsync(
            stream.AsStream(),
            data => responses.WriteAsync(new() { Data = UnsafeByteOperations.UnsafeWrap(data) }, cancellationToken),
            cancellationToken);
    }
}
