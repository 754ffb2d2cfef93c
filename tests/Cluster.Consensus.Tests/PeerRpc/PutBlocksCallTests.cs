using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PeerRpc;

/// <summary>The contract's PutBlocks over a real gRPC server.</summary>
public sealed class PutBlocksCallTests
{
    private static DateTime Soon => DateTime.UtcNow.AddSeconds(60);

    [Fact]
    public async Task An_unreachable_peer_is_reported_while_the_others_receive_blocks()
    {
        await using var served = await GrpcTestPeer.StartAsync();
        var self = ByteString.CopyFrom(TestPeer.Self.Bytes);
        var dead = ByteString.CopyFrom(TestPeer.Id(5).Bytes);
        using var call = served.Network.PutBlocks(deadline: Soon);
        await call.RequestStream.WriteAsync(new V1.NetworkPutBlocksRequest { Peers = { self, dead }, Blocks = { BlockOf(0), BlockOf(1) } });
        for (var i = 2; i < 20; i++)
            await call.RequestStream.WriteAsync(new V1.NetworkPutBlocksRequest { Blocks = { BlockOf(i) } });
        await call.RequestStream.CompleteAsync();
        var told = await call.ResponseStream.ReadAllAsync().SelectMany(r => r.Destinations).ToListAsync();
        Assert.Equal(20, told.Where(d => d.Peer == self).Sum(d => d.Written));
        Assert.All(told.Where(d => d.Peer == self), d => Assert.Null(d.Error));
        Assert.Equal((int)StatusCode.Unavailable, Assert.Single(told, d => d.Peer == dead).Error.Code);
        Assert.Equal(Enumerable.Range(0, 20).Select(BlockOf), served.Peer.Daemon.Stored);
    }

    [Fact]
    public async Task The_stream_ends_early_and_leaves_no_read_behind_when_all_peers_have_failed()
    {
        await using var served = await GrpcTestPeer.StartAsync(configure: options => options.Interceptors.Add<PendingReadCheck>());
        using var call = served.Network.PutBlocks(deadline: Soon);
        await call.RequestStream.WriteAsync(new V1.NetworkPutBlocksRequest { Peers = { ByteString.CopyFrom(TestPeer.Id(5).Bytes) }, Blocks = { BlockOf(0) } });
        Assert.True(await call.ResponseStream.MoveNext());
        Assert.NotEmpty(Assert.Single(call.ResponseStream.Current.Destinations).Error.Message);
        Assert.False(await call.ResponseStream.MoveNext());
        Assert.Equal(StatusCode.OK, call.GetStatus().StatusCode);
    }

    [Fact]
    public async Task A_block_stream_without_peers_is_rejected()
    {
        await using var served = await GrpcTestPeer.StartAsync();
        using var call = served.Network.PutBlocks(deadline: Soon);
        await call.RequestStream.WriteAsync(new V1.NetworkPutBlocksRequest { Blocks = { BlockOf(0) } });
        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
    }

    [Fact]
    public async Task A_malformed_message_ends_its_call_only()
    {
        await using var served = await GrpcTestPeer.StartAsync();
        var malformed = Marshallers.Create<byte[]>(static bytes => bytes, static bytes => bytes);
        using (var call = served.Invoker.AsyncDuplexStreamingCall(
            new Method<byte[], byte[]>(MethodType.DuplexStreaming, V1.PeerNetwork.Descriptor.FullName, "PutBlocks", malformed, malformed), null, new CallOptions(deadline: Soon)))
        {
            await call.RequestStream.WriteAsync([0x12, 0x7f, 1]);
            await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
        }

        await An_unreachable_peer_is_reported_while_the_others_receive_blocks();
    }

    private static V1.Block BlockOf(int number) => new() { Cid = ByteString.CopyFrom(TestPeer.Cid(number).Bytes), Data = ByteString.CopyFromUtf8($"block {number}") };

    /// <summary>Fails a call whose handler ends during a read, which would take the request of the next call on the HTTP/2 stream.</summary>
    private sealed class PendingReadCheck : Interceptor
    {
        public override async Task DuplexStreamingServerHandler<TRequest, TResponse>(
            IAsyncStreamReader<TRequest> requestStream, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
            DuplexStreamingServerMethod<TRequest, TResponse> continuation)
        {
            var requests = new RecordingReader<TRequest>(requestStream);
            await continuation(requests, responseStream, context);
            Assert.True(requests.LastRead!.IsCompleted);
        }
    }

    private sealed class RecordingReader<T>(IAsyncStreamReader<T> inner) : IAsyncStreamReader<T>
    {
        public Task<bool>? LastRead { get; private set; }

        public T Current => inner.Current;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => LastRead = inner.MoveNext(cancellationToken);
    }
}
