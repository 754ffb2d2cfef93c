using System.Buffers;
using Cluster.Consensus.Peering;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Offers the REST API on the cluster's own libp2p host, as v1.1.6 does with Raft when the API has no host of its own.
/// Each stream is forwarded to the gateway, which implements HTTP.
/// </summary>
internal sealed class RestApiProtocol(Libp2pHost host, V1.Gateway.GatewayClient gateway, ILogger logger) : IHostedService
{
    /// <summary>HTTP/1.1 over one stream, as go-libp2p-http speaks it.</summary>
    internal const string Protocol = "/libp2p-http";

    private const int MaxMessageBytes = 64 * 1024;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        host.Handle(Protocol, ServeAsync);
        PeeringLog.RestApiEnabled(logger, string.Join('\n', host.AnnouncedAddresses().Select(address => $"        {address.WithPeer(host.Id)}")));
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        host.RemoveHandler(Protocol);
        return Task.CompletedTask;
    }

    private async Task ServeAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stream.Aborted);
        using var call = gateway.ServeHttp(cancellationToken: ended.Token);
        var sending = SendAsync(stream, call.RequestStream, ended.Token);
        try
        {
            await foreach (var answer in call.ResponseStream.ReadAllAsync(ended.Token))
                await stream.Output.WriteAsync(answer.Data.Memory, ended.Token);
        }
        catch (RpcException e)
        {
            // The stream is reset: the client must not take what it has for the whole answer.
            throw new OperationCanceledException($"the gateway ended the connection: {e.Status.Detail}", e);
        }
        finally
        {
            await ended.CancelAsync();
            await sending;
        }
    }

    private static async Task SendAsync(PeerStream stream, IClientStreamWriter<V1.HttpData> requests, CancellationToken cancellationToken)
    {
        try
        {
            await requests.WriteAsync(new V1.HttpData { Peer = ByteString.CopyFrom(stream.RemotePeer.Bytes) }, cancellationToken);
            while (true)
            {
                var read = await stream.Input.ReadAsync(cancellationToken);
                var next = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, MaxMessageBytes));
                if (!next.IsEmpty)
                    await requests.WriteAsync(new V1.HttpData { Data = UnsafeByteOperations.UnsafeWrap(next.ToArray()) }, cancellationToken);
                stream.Input.AdvanceTo(next.End);
                if (read.IsCompleted && next.Length == read.Buffer.Length)
                    break;
            }

            await requests.CompleteAsync();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or RpcException or InvalidOperationException)
        {
            // The answers tell how the call ended.
        }
    }
}
