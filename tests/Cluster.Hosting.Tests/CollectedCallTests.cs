using System.Threading.Channels;
using Cluster.Contracts.V1;
using Cluster.Hosting.Batching;
using Grpc.Core;

namespace Cluster.Hosting.Tests;

public sealed class CollectedCallTests : IAsyncLifetime
{
    private readonly RecordingTimeProvider _time = new();
    private readonly FakeServer _server = new();
    private readonly BatchStream<Call, CallBatch, CallResult, CallResultBatch> _stream;
    private Task _running = Task.CompletedTask;

    public CollectedCallTests() => _stream = new(BatchAdapters.Cluster, timeProvider: _time);

    public async ValueTask InitializeAsync()
    {
        _running = _stream.RunAsync(
            _ => new(_server, _server, Task.FromResult(Metadata.Empty), () => default, () => [], () => { }), default);
        SendStatuses(1, 1);
        Assert.Equal(1, await CountNextAsync());
        SendStatuses(2, 3);
    }

    public async ValueTask DisposeAsync()
    {
        _server.Results.Writer.Complete();
        await _running;
    }

    [Fact]
    public async Task Statuses_leave_together_when_the_previous_message_is_answered()
    {
        _server.Results.Writer.TryWrite(new CallResultBatch { Results = { new CallResult { Id = 1 } } });
        Assert.Equal(2, await CountNextAsync());
    }

    [Fact]
    public async Task A_pin_waits_for_no_status()
    {
        _stream.Send(4, new Call { Pin = new() }, new FakeCall());
        Assert.Equal(3, await CountNextAsync());
    }

    [Fact]
    public async Task Many_statuses_leave_without_an_answer()
    {
        SendStatuses(4, 33);
        Assert.Equal(32, await CountNextAsync());
    }

    [Fact]
    public async Task A_status_without_an_answer_does_not_block_others()
    {
        await _time.SleeperAsync();
        _time.Advance(TimeSpan.FromMilliseconds(10));
        Assert.Equal(2, await CountNextAsync());
    }

    [Fact]
    public async Task A_deferred_signal_is_set_at_the_end_of_the_outermost_deferral()
    {
        var signal = new WriterSignal();
        var waiting = signal.WaitAsync(default);
        using (WriterSignal.Defer())
        {
            using (WriterSignal.Defer())
                signal.Set();
            Assert.False(waiting.IsCompleted);
        }

        Assert.True(waiting.IsCompleted);
        await waiting;
    }

    private void SendStatuses(ulong first, ulong last)
    {
        for (var id = first; id <= last; id++)
            _stream.Send(id, new Call { Status = new() }, new FakeCall());
    }

    private async Task<int> CountNextAsync() =>
        (await _server.Calls.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1))).Calls.Count;

    private sealed class FakeCall : PendingCall<CallResult>
    {
        protected internal override void Complete(CallResult result)
        {
        }

        protected internal override void Fail(RpcException error)
        {
        }
    }

    private sealed class FakeServer : IClientStreamWriter<CallBatch>, IAsyncStreamReader<CallResultBatch>
    {
        public Channel<CallBatch> Calls { get; } = Channel.CreateUnbounded<CallBatch>();

        public Channel<CallResultBatch> Results { get; } = Channel.CreateUnbounded<CallResultBatch>();

        public WriteOptions? WriteOptions { get; set; }

        public CallResultBatch Current { get; private set; } = new();

        public Task CompleteAsync() => Task.CompletedTask;

        public Task WriteAsync(CallBatch message) => WriteAsync(message, default);

        public Task WriteAsync(CallBatch message, CancellationToken cancellationToken) =>
            Calls.Writer.WriteAsync(message, cancellationToken).AsTask();

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (!await Results.Reader.WaitToReadAsync(cancellationToken))
                return false;
            Current = await Results.Reader.ReadAsync(cancellationToken);
            return true;
        }
    }
}
