using System.Text;
using Cluster.Consensus.RaftReplication;
using Cluster.Testing.Services;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>The REST API on the cluster's own libp2p host: streams are passed on to the gateway.</summary>
public sealed class RestApiProtocolTests
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromSeconds(60)).Token;

    [Fact]
    public async Task A_stream_is_passed_on_to_the_gateway_and_answered_by_it()
    {
        await using var gateway = await GrpcTestServer.StartAsync(new EchoGateway());
        await using var peer = await StartAsync(gateway);
        await using var client = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519() });
        await using var stream = await OpenAsync(client, peer);
        var sent = new byte[300_000];
        Random.Shared.NextBytes(sent);

        var sending = Task.Run(async () =>
        {
            await stream.Output.WriteAsync(sent, _limit);
            await stream.CloseWriteAsync();
        });
        using var received = new MemoryStream();
        await stream.Input.CopyToAsync(received, _limit);
        await sending;

        Assert.Equal([.. Encoding.ASCII.GetBytes(client.Id.ToString()), .. sent], received.ToArray());
    }

    [Fact]
    public async Task A_client_that_resets_its_stream_cancels_the_call()
    {
        var service = new SilentGateway();
        await using var gateway = await GrpcTestServer.StartAsync(service);
        await using var peer = await StartAsync(gateway);
        await using var client = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519() });
        await using var stream = await OpenAsync(client, peer);

        await service.Called.Task.WaitAsync(_limit);
        stream.Reset();

        await service.Cancelled.Task.WaitAsync(_limit);
        Assert.True(service.Cancelled.Task.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_connection_that_the_gateway_cuts_is_reset_for_the_client()
    {
        var service = new CuttingGateway();
        await using var gateway = await GrpcTestServer.StartAsync(service);
        await using var peer = await StartAsync(gateway);
        await using var client = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519() });
        await using var stream = await OpenAsync(client, peer);

        // A reset discards what is unread, including the response to the protocol's proposal, so the gateway cuts only after this read.
        var received = new byte[CuttingGateway.Beginning.Length];
        await stream.AsStream().ReadExactlyAsync(received, _limit);
        service.MayCut.SetResult();

        Assert.Equal(CuttingGateway.Beginning.ToByteArray(), received);
        await Assert.ThrowsAsync<StreamResetException>(() => stream.Input.CopyToAsync(Stream.Null, _limit));
    }

    private static async Task<Libp2pHost> StartAsync(GrpcTestServer gateway)
    {
        var host = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519(), Listen = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")] });
        await host.StartAsync();
        await new RestApiProtocol(host, new V1.Gateway.GatewayClient(gateway.Channel), NullLogger.Instance).StartAsync(CancellationToken.None);
        return host;
    }

    private async Task<PeerStream> OpenAsync(Libp2pHost client, Libp2pHost peer)
    {
        var connection = await client.DialAsync(peer.ListenAddresses[0].WithPeer(peer.Id), _limit);
        return await connection.NewStreamAsync(RestApiProtocol.Protocol, _limit);
    }

    /// <summary>Answers with the client's peer id and all that it sends.</summary>
    private sealed class EchoGateway : V1.Gateway.GatewayBase
    {
        public override async Task ServeHttp(IAsyncStreamReader<V1.HttpData> requestStream, IServerStreamWriter<V1.HttpData> responseStream, ServerCallContext context)
        {
            await foreach (var message in requestStream.ReadAllAsync(context.CancellationToken))
            {
                var data = message.Peer.IsEmpty ? message.Data : ByteString.CopyFromUtf8(PeerId.FromBytes(message.Peer.Span).ToString());
                await responseStream.WriteAsync(new V1.HttpData { Data = data }, context.CancellationToken);
            }
        }
    }

    private sealed class SilentGateway : V1.Gateway.GatewayBase
    {
        public TaskCompletionSource Called { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Cancelled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async Task ServeHttp(IAsyncStreamReader<V1.HttpData> requestStream, IServerStreamWriter<V1.HttpData> responseStream, ServerCallContext context)
        {
            await using var registration = context.CancellationToken.Register(Cancelled.SetResult);
            Called.SetResult();
            await Cancelled.Task;
        }
    }

    private sealed class CuttingGateway : V1.Gateway.GatewayBase
    {
        public static readonly ByteString Beginning = ByteString.CopyFromUtf8("only the beginning");

        public TaskCompletionSource MayCut { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async Task ServeHttp(IAsyncStreamReader<V1.HttpData> requestStream, IServerStreamWriter<V1.HttpData> responseStream, ServerCallContext context)
        {
            await responseStream.WriteAsync(new V1.HttpData { Data = Beginning }, context.CancellationToken);
            await MayCut.Task.WaitAsync(context.CancellationToken);
            throw new RpcException(new Grpc.Core.Status(StatusCode.Aborted, "the HTTP server has cut the connection"));
        }
    }
}
