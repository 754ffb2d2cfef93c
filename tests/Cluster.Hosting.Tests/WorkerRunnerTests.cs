using System.Text;
using System.Threading.Channels;
using Cluster.Hosting.Logging;
using Cluster.Hosting.Telemetry;
using Cluster.Hosting.Workers;
using Grpc.Core;

namespace Cluster.Hosting.Tests;

public sealed class WorkerRunnerTests : IAsyncLifetime
{
    private readonly RecordingTimeProvider _time = new();
    private readonly TaskCompletionSource _ready = new();
    private readonly ScriptedWorker _worker = new();
    private readonly MemoryStream _log = new();
    private readonly WorkerRunner _runner;
    private readonly WorkerHost _host;

    public WorkerRunnerTests()
    {
        var loggers = new FacilityLoggerProvider(LogLevels.ParseStrictly("info", null), new LogOutput([_log], LogFormat.Plain, [], _time));
        _runner = new WorkerRunner(error => error is IOException, _time, loggers.CreateLogger("cluster"));
        _host = new WorkerHost(_runner, [_worker], _ready.Task);
    }

    private WorkerStatus Status => Assert.Single(_runner.GetStatuses());

    private string Log => Encoding.UTF8.GetString(_log.ToArray());

    public async ValueTask InitializeAsync() => await _host.StartAsync(default);

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync(default);
        _host.Dispose();
    }

    [Fact]
    public async Task A_worker_starts_when_the_service_is_ready_and_a_stop_is_no_failure()
    {
        Assert.Equal(WorkerState.Starting, Status.State);
        _ready.SetResult();
        await _worker.NextStepAsync();
        Assert.Equal(WorkerState.Running, Status.State);
        await _host.StopAsync(default);
        Assert.Equal((WorkerState.Stopped, 0L, ""), (Status.State, Status.Failures, Log));
    }

    [Fact]
    public async Task A_worker_that_is_added_later_needs_no_readiness_and_has_a_status_until_it_ends()
    {
        using var stop = new CancellationTokenSource();
        var added = new ScriptedWorker();
        var running = _runner.RunAsync(added, stop.Token);
        await added.NextStepAsync();
        Assert.Equal([WorkerState.Starting, WorkerState.Running], _runner.GetStatuses().Select(status => status.State));
        await stop.CancelAsync();
        await running;
        Assert.Equal((WorkerState.Starting, ""), (Status.State, Log));
    }

    [Fact]
    public async Task New_work_ends_an_idle_wait_but_not_the_pause_before_it()
    {
        var waiting = Pace.Idle.NotBefore(TimeSpan.FromSeconds(5)).WaitAsync(_worker, _time, default);
        _worker.Work.Set();
        Assert.False(waiting.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(5));
        await waiting;

        waiting = Pace.IdleFor(TimeSpan.FromHours(1)).WaitAsync(_worker, _time, default);
        Assert.False(waiting.IsCompleted);
        _worker.Work.Set();
        await waiting;
        Assert.Equal(0, _time.TimersIn(TimeSpan.FromHours(1)));
    }

    [Fact]
    public async Task A_wait_may_be_longer_than_a_timer_runs()
    {
        var start = _time.GetUtcNow();
        await _time.PassUntilAsync(Pace.IdleFor(TimeSpan.FromDays(365)).WaitAsync(_worker, _time, default), TimeSpan.FromDays(5));
        Assert.InRange((_time.GetUtcNow() - start).TotalDays, 365, 370);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_an_unexpected_exception_is_logged_with_its_stack(bool isExpected)
    {
        _ready.SetResult();
        await FailAsync(isExpected ? new IOException("no route") : new InvalidOperationException("no route"));
        Assert.Contains("the worker scripted failed", Log);
        Assert.Contains("no route", Log);
        Assert.Equal(!isExpected, Log.Contains(nameof(WorkerRunner) + ".LoopAsync"));
    }

    [Theory]
    [InlineData(StatusCode.Unavailable, "the IPFS daemon is down")]
    [InlineData(StatusCode.Cancelled, "a call got no response in time")]
    public async Task A_failed_call_is_reported_in_words(StatusCode code, string expected)
    {
        _ready.SetResult();
        await FailAsync(new RpcException(new(code, "the IPFS daemon is down")));
        Assert.Equal(expected, Status.LastError);
    }

    [Fact]
    public async Task Doctor_and_the_metrics_show_a_failing_worker_until_it_succeeds()
    {
        using var metrics = new MetricsCollector(ServiceName.Consensus);
        _ready.SetResult();
        await FailAsync(new IOException("first"));
        Assert.True(Assert.Single(WorkerFindings.Create([Status])).IsNote);
        Assert.Contains("error=\"first\"", metrics.Print());
        await FailAsync(new IOException("second"));
        await FailAsync(new IOException("third"));
        var finding = Assert.Single(WorkerFindings.Create([Status]));
        Assert.False(finding.IsNote);
        Assert.Equal(
            "the background worker scripted has failed 3 times in a row (it has not succeeded since the start): third",
            finding.Description);
        var page = metrics.Print();
        Assert.Contains("ipfscluster_worker_state{state=\"failing\",worker=\"scripted\"} 1\n", page);
        Assert.Contains("ipfscluster_worker_failures_total{worker=\"scripted\"} 3\n", page);
        Assert.Contains("error=\"third\"", page);
        Assert.DoesNotContain("error=\"first\"", page);

        (await _worker.NextStepAsync()).SetResult(Pace.After(TimeSpan.FromHours(1)));
        await _time.SleeperAsync();
        Assert.Empty(WorkerFindings.Create([Status]));
        Assert.Equal((WorkerState.Idle, _time.GetUtcNow(), "third"), (Status.State, Status.LastSuccess!.Value, Status.LastError));
    }

    [Fact]
    public void A_deadline_tells_its_expiry_from_a_cancellation_and_can_be_suspended()
    {
        using var caller = new CancellationTokenSource();
        using var cancelled = new Deadline(TimeSpan.FromHours(9), _time, caller.Token);
        using var deadline = new Deadline(TimeSpan.FromSeconds(1), _time, default);
        caller.Cancel();
        deadline.Suspend();
        _time.Advance(TimeSpan.FromHours(1));
        Assert.True(cancelled.Token.IsCancellationRequested && !cancelled.HasExpired);
        Assert.False(deadline.Token.IsCancellationRequested);
        deadline.Restart(TimeSpan.FromSeconds(1));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(deadline.Token.IsCancellationRequested && deadline.HasExpired);
    }

    /// <summary>Lets the next step throw, and passes the delay before it is repeated.</summary>
    private async Task FailAsync(Exception error)
    {
        (await _worker.NextStepAsync()).SetException(error);
        await _time.SleeperAsync();
        _time.Advance(((IWorker)_worker).RetryDelay);
    }

    /// <summary>A worker whose steps the test completes.</summary>
    private sealed class ScriptedWorker : IWorker
    {
        private readonly Channel<TaskCompletionSource<Pace>> _steps = Channel.CreateUnbounded<TaskCompletionSource<Pace>>();

        public string Name => "scripted";

        public Signal Work { get; } = new();

        public ValueTask<TaskCompletionSource<Pace>> NextStepAsync() => _steps.Reader.ReadAsync();

        public Task<Pace> StepAsync(CancellationToken cancellationToken)
        {
            var step = new TaskCompletionSource<Pace>(TaskCreationOptions.RunContinuationsAsynchronously);
            _steps.Writer.TryWrite(step);
            return step.Task.WaitAsync(cancellationToken);
        }

        public Task WaitAsync(CancellationToken cancellationToken) => Work.WaitAsync(cancellationToken);
    }
}
