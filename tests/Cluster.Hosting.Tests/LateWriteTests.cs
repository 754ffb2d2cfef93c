using Cluster.Contracts.V1;
using Cluster.Testing.Services;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Hosting.Tests;

public sealed class LateWriteTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Calls_that_end_during_a_write_break_no_other_call_on_their_connection(bool isCancelled)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        await using var server = await GrpcTestServer.StartAsync(new RefusingConnector());
        var client = new Connector.ConnectorClient(server.Channel);
        var large = new PutBlocksRequest { Blocks = { new Block { Data = ByteString.CopyFrom(new byte[300_000]) } } };
        using var bystander = client.PutBlocks(cancellationToken: limit.Token);
        await bystander.RequestStream.WriteAsync(new(), limit.Token);

        // Kestrel takes no further streams while it waits for the end of too many refused ones.
        for (var round = 0; round < 90; round++)
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(limit.Token);
            using var call = client.PutBlocks(cancellationToken: ended.Token);
            var writing = Task.Run(async () =>
            {
                while (true)
                    await call.RequestStream.WriteAsync(large);
            });
            Assert.True(await call.ResponseStream.MoveNext(limit.Token));
            if (isCancelled)
                await ended.CancelAsync();
            else
                Assert.Equal("refused", (await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext())).Status.Detail);
            var error = await Record.ExceptionAsync(() => writing.WaitAsync(limit.Token));
            Assert.True(error is RpcException or IOException, $"{error}");
        }

        await bystander.RequestStream.CompleteAsync();
        Assert.False(await bystander.ResponseStream.MoveNext(limit.Token));
    }

    /// <summary>Answers the first block and refuses the third. It accepts a request without blocks.</summary>
    private sealed class RefusingConnector : Connector.ConnectorBase
    {
        public override async Task PutBlocks(
            IAsyncStreamReader<PutBlocksRequest> requests, IServerStreamWriter<PutBlocksResponse> responses, ServerCallContext context)
        {
            var count = 0;
            await foreach (var request in requests.ReadAllAsync(context.CancellationToken))
            {
                count += request.Blocks.Count;
                if (count == 1)
                    await responses.WriteAsync(new(), context.CancellationToken);
                if (count == 3)
                    throw new RpcException(new Status(StatusCode.InvalidArgument, "refused"));
            }
        }
    }
}
