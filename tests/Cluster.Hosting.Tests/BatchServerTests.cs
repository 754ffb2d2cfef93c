using Cluster.Contracts.V1;
using Cluster.Hosting.Batching;
using Google.Protobuf.Collections;
using Grpc.Core;

namespace Cluster.Hosting.Tests;

/// <summary>Streams of batched calls whose clients send too much, read too little, or disconnect.</summary>
public sealed class BatchServerTests
{
    private const int BatchCalls = 512;
    private const int MaxPendingCalls = 16_384;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_cancellation_gets_through_when_the_stream_is_full()
    {
        await using var peer = new TestPeer();
        await peer.StartAsync(ServiceName.Connector, service => service.MapGrpc<BlockingConnector>());
        using var stream = new Connector.ConnectorClient(peer.Channels.For(ServiceName.Connector)).Calls();
        const int calls = BlockingConnector.MaxPendingCalls;
        for (ulong id = 1; id <= calls + 1; id++)
            await stream.RequestStream.WriteAsync(new ConnectorCallBatch { Calls = { new ConnectorCall { Id = id, Pin = new ConnectorPinRequest() } } });
        await stream.RequestStream.WriteAsync(new ConnectorCallBatch { Calls = { new ConnectorCall { Id = 1, Cancel = new Empty() } } });
        var errors = new List<(ulong, StatusCode)>();
        using var limit = new CancellationTokenSource(Limit);
        while (errors.Count < 2 && await stream.ResponseStream.MoveNext(limit.Token))
            errors.AddRange(stream.ResponseStream.Current.Results.Where(r => r.Error is not null).Select(r => (r.Id, (StatusCode)r.Error.Code)));
        Assert.Equal([(calls + 1, StatusCode.ResourceExhausted), (1, StatusCode.Cancelled)], errors);
    }

    [Fact]
    public async Task A_batch_larger_than_the_maximum_of_pending_calls_is_served()
    {
        var results = new GatedBatchWriter();
        await ServeAsync(new Requests(2, MaxPendingCalls + 1), results).WaitAsync(Limit);
        Assert.Equal(2 * (MaxPendingCalls + 1), results.Count);
    }

    [Fact]
    public async Task Reading_stops_while_the_client_does_not_read_its_results()
    {
        var results = new GatedBatchWriter { Gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously) };
        var requests = new Requests(100, BatchCalls);

        // All requests are available and handled immediately, so the method returns when it has to wait for the client.
        var running = ServeAsync(requests, results);
        Assert.InRange(requests.Read, 1, (MaxPendingCalls / BatchCalls) + 1);

        results.Gate.SetResult();
        await running.WaitAsync(Limit);
        Assert.Equal(100 * BatchCalls, results.Count);
    }

    [Fact]
    public async Task The_stream_ends_when_no_result_can_be_sent()
    {
        var requests = new Requests(1, BatchCalls, endless: true);
        var error = await Assert.ThrowsAsync<IOException>(() => ServeAsync(requests, new GatedBatchWriter { Failure = new IOException("gone") }).WaitAsync(Limit));
        Assert.Equal("could not send results to the client: gone", error.Message);
    }

    [Fact]
    public async Task A_failing_batch_handler_ends_the_stream_with_its_error()
    {
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => BatchServer.ServeBatchesAsync(
            BatchAdapters.Cluster, new Requests(1, 1, endless: true), new GatedBatchWriter(),
            (_, _, _) => throw new InvalidDataException("broken"), MaxPendingCalls, CancellationToken.None, CancellationToken.None).WaitAsync(Limit));
        Assert.Equal("broken", error.Message);
    }

    [Fact]
    public async Task Calls_read_before_the_shutdown_get_their_results()
    {
        using var stopping = new CancellationTokenSource();
        var results = new GatedBatchWriter();
        var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var running = BatchServer.ServeBatchesAsync(
            BatchAdapters.Cluster, new Requests(1, BatchCalls, endless: true), results,
            async (calls, queue, _) =>
            {
                await handled.Task;
                await HandleAsync(calls, queue, CancellationToken.None);
            },
            MaxPendingCalls, stopping.Token, CancellationToken.None);
        await stopping.CancelAsync();
        handled.SetResult();
        await running.WaitAsync(Limit);
        Assert.Equal(BatchCalls, results.Count);
    }

    private static Task ServeAsync(Requests requests, GatedBatchWriter results) => BatchServer.ServeBatchesAsync(
        BatchAdapters.Cluster, requests, results, HandleAsync, MaxPendingCalls, CancellationToken.None, CancellationToken.None);

    private static Task HandleAsync(RepeatedField<Call> calls, BatchResultQueue<CallResult> results, CancellationToken cancellationToken)
    {
        results.Add([.. calls.Select(call => new CallResult { Id = call.Id })]);
        return Task.CompletedTask;
    }

    /// <summary>Batches of empty calls, all available immediately, then the end of the stream, or nothing more.</summary>
    private sealed class Requests(int batches, int calls, bool endless = false) : IAsyncStreamReader<CallBatch>
    {
        public int Read { get; private set; }

        public CallBatch Current { get; private set; } = new();

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (Read == batches)
            {
                if (endless)
                    await Task.Delay(Timeout.Infinite, cancellationToken);
                return false;
            }

            Read++;
            Current = new CallBatch();
            for (var i = 0; i < calls; i++)
                Current.Calls.Add(new Call { Id = (ulong)i });
            return true;
        }
    }

    /// <summary>Counts results; accepts none before the gate is open.</summary>
    private sealed class GatedBatchWriter : IServerStreamWriter<CallResultBatch>
    {
        public TaskCompletionSource? Gate { get; init; }

        public Exception? Failure { get; init; }

        public int Count { get; private set; }

        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(CallResultBatch message) => WriteAsync(message, CancellationToken.None);

        public async Task WriteAsync(CallResultBatch message, CancellationToken cancellationToken)
        {
            if (Failure is not null)
                throw Failure;
            if (Gate is not null)
                await Gate.Task.WaitAsync(cancellationToken);
            Count += message.Results.Count;
        }
    }
}
