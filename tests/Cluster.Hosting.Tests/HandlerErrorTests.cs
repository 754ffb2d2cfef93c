using System.Text;
using Cluster.Contracts.V1;
using Cluster.Hosting.Batching;
using Grpc.Core;

namespace Cluster.Hosting.Tests;

public sealed class HandlerErrorTests
{
    [Fact]
    public async Task Unexpected_exceptions_are_logged_with_their_origin_at_the_default_level()
    {
        await using var peer = new TestPeer();
        await peer.StartAsync(ServiceName.Tracker, service => service.MapGrpc<FailingTracker>());
        var channel = peer.Channels.For(ServiceName.Tracker);
        var client = new Tracker.TrackerClient(channel);

        await Assert.ThrowsAsync<RpcException>(async () => await client.StatusAsync(new TrackerStatusRequest()));
        using var calls = client.Calls();
        await calls.RequestStream.WriteAsync(new TrackerCallBatch { Calls = { new TrackerCall { Id = 1, Status = new() } } });
        Assert.True(await calls.ResponseStream.MoveNext());

        // A request is read before any interceptor runs.
        var bytes = Marshallers.Create<byte[]>(static value => value, static value => value);
        var method = new Method<byte[], byte[]>(MethodType.Unary, Tracker.Descriptor.FullName, "Status", bytes, bytes);
        await Assert.ThrowsAsync<RpcException>(async () => await channel.AsyncUnaryCall(method, null, default, [0x0A, 0x7F]));

        var log = Encoding.UTF8.GetString(peer.LogText.ToArray());
        Assert.Matches("InvalidOperationException: single.*FailingTracker", log);
        Assert.Matches("InvalidOperationException: batched.*FailingTracker", log);
        Assert.Matches("InvalidProtocolBufferException.* at ", log);
    }

    private sealed class FailingTracker(ServiceContext service) : Tracker.TrackerBase
    {
        public override Task<PinInfo> Status(TrackerStatusRequest request, ServerCallContext context) =>
            throw new InvalidOperationException("single");

        public override Task Calls(
            IAsyncStreamReader<TrackerCallBatch> requestStream,
            IServerStreamWriter<TrackerCallResultBatch> responseStream,
            ServerCallContext context) => BatchServer.ServeAsync(
                BatchAdapters.Tracker, requestStream, responseStream, (_, _, _) => throw new InvalidOperationException("batched"),
                1, CancellationToken.None, context.CancellationToken, service.Logger("pintracker"));
    }
}
