using System.Buffers.Binary;
using System.Net.Sockets;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Hosting.Tests;

public class EndedStreamTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_write_ends_when_the_server_has_ended_the_stream(bool ownToken)
    {
        await using var peer = new TestPeer();
        await peer.StartAsync(ServiceName.Connector, service => service.MapGrpc<AnsweringConnector>());
        await using var connection = new SlowConnection(Path.Combine(peer.Folder, "slow.sock"), ((ServiceEndpoint.Socket)peer.Endpoints.Get(ServiceName.Connector)).SocketPath);
        using var channels = new ServiceChannels(new ServiceEndpoints(peer.Folder, _ => "unix:" + connection.SocketPath), null);
        using var cancellation = new CancellationTokenSource();
        using var other = new CancellationTokenSource();
        using var call = new Connector.ConnectorClient(channels.For(ServiceName.Connector)).PutBlocks(cancellationToken: cancellation.Token);

        // More than the server accepts before it reads.
        var large = new PutBlocksRequest { Blocks = { new Block { Data = ByteString.CopyFrom(new byte[4 << 20]) } } };
        var writing = call.RequestStream.WriteAsync(large, ownToken ? other.Token : cancellation.Token);
        Assert.True(await call.ResponseStream.MoveNext(cancellation.Token).WaitAsync(Limit));
        Assert.False(await call.ResponseStream.MoveNext(cancellation.Token).WaitAsync(Limit));
        connection.Resume();
        await Assert.ThrowsAsync<RpcException>(() => writing.WaitAsync(Limit));
    }

    /// <summary>Answers without reading, and ends the stream.</summary>
    private sealed class AnsweringConnector : Connector.ConnectorBase
    {
        public override Task PutBlocks(IAsyncStreamReader<PutBlocksRequest> requestStream, IServerStreamWriter<PutBlocksResponse> responseStream, ServerCallContext context) =>
            responseStream.WriteAsync(new PutBlocksResponse());
    }

    /// <summary>
    /// An HTTP/2 connection that accepts the client's data slowly, so that its write is still active when the stream has ended. RST_STREAM frames of the server are
    /// lost: they would end the write, but can come too late for that.
    /// </summary>
    private sealed class SlowConnection : IAsyncDisposable
    {
        private const int BytesBeforePause = 64 * 1024;
        private const int FrameHeaderBytes = 9;
        private const byte ResetFrame = 3;

        private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        private readonly CancellationTokenSource _stopping = new();
        private readonly TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Task _forwarding;

        public SlowConnection(string path, string server)
        {
            SocketPath = path;
            _listener.Bind(new UnixDomainSocketEndPoint(path));
            _listener.Listen();
            _forwarding = ForwardAsync(server, _stopping.Token);
        }

        public string SocketPath { get; }

        public void Resume() => _resumed.SetResult();

        public async ValueTask DisposeAsync()
        {
            await _stopping.CancelAsync();
            await _forwarding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _listener.Dispose();
            _stopping.Dispose();
        }

        private async Task ForwardAsync(string server, CancellationToken cancellationToken)
        {
            await using var client = new NetworkStream(await _listener.AcceptAsync(cancellationToken), ownsSocket: true);
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(server), cancellationToken);
            await using var service = new NetworkStream(socket, ownsSocket: true);
            await Task.WhenAll(ForwardRequestsAsync(client, service, cancellationToken), ForwardResponsesAsync(service, client, cancellationToken));
        }

        private async Task ForwardRequestsAsync(NetworkStream client, NetworkStream service, CancellationToken cancellationToken)
        {
            var buffer = new byte[4096];
            for (int read, total = 0; total < BytesBeforePause; total += read)
            {
                read = await client.ReadAsync(buffer, cancellationToken);
                await service.WriteAsync(buffer.AsMemory(0, read), cancellationToken);
            }

            await _resumed.Task.WaitAsync(cancellationToken);
            await client.CopyToAsync(Stream.Null, cancellationToken);
        }

        private static async Task ForwardResponsesAsync(NetworkStream service, NetworkStream client, CancellationToken cancellationToken)
        {
            var frame = new byte[FrameHeaderBytes + (1 << 24)];
            while (true)
            {
                await service.ReadExactlyAsync(frame.AsMemory(0, FrameHeaderBytes), cancellationToken);
                var length = BinaryPrimitives.ReadInt32BigEndian(frame) >>> 8;
                await service.ReadExactlyAsync(frame.AsMemory(FrameHeaderBytes, length), cancellationToken);
                if (frame[3] != ResetFrame)
                    await client.WriteAsync(frame.AsMemory(0, FrameHeaderBytes + length), cancellationToken);
            }
        }
    }
}
