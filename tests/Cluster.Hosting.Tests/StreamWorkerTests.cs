using System.Threading.Channels;
using Cluster.Hosting.Workers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Hosting.Tests;

public sealed class StreamWorkerTests : IAsyncLifetime
{
    private readonly RecordingTimeProvider _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Channel<Exception> _breaks = Channel.CreateUnbounded<Exception>();
    private readonly WorkerRunner _runner;
    private Task _running = Task.CompletedTask;
    private volatile bool _isDown;
    private volatile bool _isOpen;

    public StreamWorkerTests() => _runner = new WorkerRunner(error => error is IOException, _time, NullLogger.Instance);

    private WorkerStatus Status => Assert.Single(_runner.GetStatuses());

    public async ValueTask InitializeAsync()
    {
        _running = _runner.RunAsync(new StreamWorker("watcher", ServiceName.Monitor, StreamAsync, _time, NullLogger.Instance), _stop.Token);
        await Eventually.HoldsAsync(() => _isOpen && Status.LastSuccess is not null);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    [Fact]
    public async Task A_stream_that_opens_again_at_once_is_no_failure()
    {
        await BreakAsync(new IOException("reset"));
        await PassUntilAsync(() => _isOpen);
        Assert.Equal(0, Status.Failures);
    }

    [Fact]
    public async Task The_worker_fails_during_a_long_outage_and_recovers_with_the_stream()
    {
        _isDown = true;
        await BreakAsync(new IOException("reset"));
        await PassUntilAsync(() => Status.ConsecutiveFailures >= 2);
        Assert.Equal("the monitor service is unavailable: connection refused", Status.LastError);

        _isDown = false;
        await PassUntilAsync(() => _isOpen && Status.State == WorkerState.Idle);
    }

    [Fact]
    public async Task A_bug_in_the_handler_is_a_failure_after_which_the_stream_opens_again()
    {
        await BreakAsync(new FormatException("bug"));
        await PassUntilAsync(() => _isOpen && Status is { State: WorkerState.Idle, Failures: > 0 });
        Assert.Equal(("bug", 1L), (Status.LastError, Status.Failures));
    }

    [Fact]
    public async Task The_stream_has_ended_when_the_worker_has()
    {
        await StopAsync();
        Assert.False(_isOpen);
    }

    private async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    private Task BreakAsync(Exception error)
    {
        _breaks.Writer.TryWrite(error);
        return Eventually.HoldsAsync(() => !_isOpen);
    }

    private Task PassUntilAsync(Func<bool> condition) => _time.PassUntilAsync(Eventually.HoldsAsync(condition), TimeSpan.FromSeconds(1));

    private async Task StreamAsync(Action responded, CancellationToken cancellationToken)
    {
        if (_isDown)
            throw new IOException("connection refused");
        responded();
        _isOpen = true;
        try
        {
            throw await _breaks.Reader.ReadAsync(cancellationToken);
        }
        finally
        {
            _isOpen = false;
        }
    }
}
