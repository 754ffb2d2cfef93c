using System.IO.Pipelines;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.Hosting;

namespace Cluster.Gateway.Services;

/// <summary>The contract <c>ipfscluster.v1.Gateway</c>: connections to the REST API that another process has accepted.</summary>
internal sealed class GatewayService(RestApiHostedService restApi, IHostApplicationLifetime lifetime) : Contracts.V1.Gateway.GatewayBase
{
    private const int MaxMessageBytes = 64 * 1024;

    /// <inheritdoc/>
    public override async Task ServeHttp(IAsyncStreamReader<HttpData> requestStream, IServerStreamWriter<HttpData> responseStream, ServerCallContext context)
    {
        if (restApi.Server is not { } server) throw new RpcException(new Status(StatusCode.FailedPrecondition, "the REST API is not configured"));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        if (!await requestStream.MoveNext(ended.Token) || !PeerId.TryFromBytes(requestStream.Current.Peer.Span, out PeerId peer, out _))
            throw new RpcException(new Status(StatusCode.InvalidArgument, "the first message must name the client's peer"));
        try
        {
            await server.ServeStreamAsync(
                peer.ToString(),
                (pipe, cancellationToken) => ReceiveAsync(requestStream, pipe, cancellationToken),
                (pipe, cancellationToken) => SendAsync(pipe, responseStream, cancellationToken),
                ended.Token);
        }
        catch (OperationCanceledException error)
        {
            throw new RpcException(new Status(StatusCode.Aborted, error.Message));
        }
    }

    private static async Task ReceiveAsync(IAsyncStreamReader<HttpData> requests, PipeWriter pipe, CancellationToken cancellationToken)
    {
        do
        {
            FlushResult flushed = await pipe.WriteAsync(requests.Current.Data.Memory, cancellationToken);
            if (flushed.IsCompleted) return;
        }
        while (await requests.MoveNext(cancellationToken));
    }

    private static async Task SendAsync(PipeReader pipe, IServerStreamWriter<HttpData> responses, CancellationToken cancellationToken)
    {
        while (true)
        {
            ReadResult read = await pipe.ReadAsync(cancellationToken);
            foreach (ReadOnlyMemory<byte> segment in read.Buffer)
            {
                for (ReadOnlyMemory<byte> left = segment; !left.IsEmpty;)
                {
                    ReadOnlyMemory<byte> next = left[..Math.Min(left.Length, MaxMessageBytes)];
                    left = left[next.Length..];
                    // The message is on its way when the write returns: the buffer may be used again.
                    await responses.WriteAsync(new HttpData { Data = UnsafeByteOperations.UnsafeWrap(next) }, cancellationToken);
                }
            }

            pipe.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted) return;
        }
    }
}
