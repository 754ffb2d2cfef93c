using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;

namespace Cluster.Consensus.Serving;

/// <summary>The contract <c>TunnelService</c>.</summary>
internal sealed class TunnelApiService(
    Libp2pHost host, LocalIpfsGateway gateway, TunnelListener listener, IHostApplicationLifetime lifetime)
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

    public override Task<TunnelSocket> GetTunnelSocket(Empty request, ServerCallContext context) =>
        Task.FromResult(new TunnelSocket { Path = listener.Listen() });

    public override async Task<ProbeLinkResponse> ProbeLink(ProbeLinkRequest request, ServerCallContext context)
    {
        var peer = request.Peer.ToPeerId();
        return new()
        {
            IsSlow = host.FindConnection(peer) is { } connection && await LinkProbe.IsSlowAsync(
                token => host.PingAsync(peer, token), connection.Liveness, host.Options.Time, context.CancellationToken),
        };
    }

    public override async Task OpenTunnel(
        IAsyncStreamReader<HttpData> requestStream, IServerStreamWriter<HttpData> responseStream, ServerCallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        if (!await requestStream.MoveNext(ended.Token))
            return;
        var error = await Tunnel.RunAsync(
            host,
            requestStream.Current.Peer.ToPeerId(),
            (stream, token) => SendAsync(requestStream, stream, token),
            (stream, token) => ReceiveAsync(stream, responseStream, token),
            ended.Token);
        if (error is not null)
            throw new RpcException(new(StatusCode.Aborted, error));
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
        await ContentProtocol.CopyAsync(
            stream.AsStream(),
            data => responses.WriteAsync(new() { Data = UnsafeByteOperations.UnsafeWrap(data) }, cancellationToken),
            cancellationToken);
    }
}
