using System.Threading.Channels;
using Cluster.Consensus.Jobs;
using Cluster.Hosting.Workers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.Placement;

public sealed class JobRunnerTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private static readonly JobKey Job = new(JobKind.Removal, TestPeer.Id(1));
    private static readonly JobProgress Halfway = new(new byte[] { 7, 0 }, 3, 2, 1);

    private readonly TestPeer _peer = new();
    private readonly FakeJobHandler _handler = new(JobKind.Removal);
    private readonly FakeJobHandler _other = new(JobKind.Expiry);
    private JobRunner _runner;

    public JobRunnerTests() => _runner = CreateRunner();

    private JobStore Store => new(_peer.Database);

    private WorkerRunner Workers => _peer.Get<WorkerRunner>();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _runner.DisposeAsync();
        await _peer.DisposeAsync();
    }

    [Fact]
    public async Task A_job_continues_at_its_cursor_after_a_restart()
    {
        _runner.Start(Job);
        (await _handler.NextAsync()).Result.SetResult(Halfway);
        await _handler.NextAsync();
        await _runner.DisposeAsync();

        _runner = CreateRunner();
        var worker = new JobWorker(_runner);
        Assert.Equal(Pace.After(JobWorker.ResumeDelay), worker.FirstStep);
        Assert.Equal(Pace.Done, await worker.StepAsync(default));

        var step = await _handler.NextAsync();
        Assert.Equal(Job, step.Job);
        AssertEqual(Halfway, step.Progress);
        var joined = _runner.RunAsync(Job, default);
        step.Result.SetResult(Halfway with { Cursor = default });
        Assert.Equal(2, (await joined.WaitAsync(Timeout)).Changed);
        Assert.Empty(Store.List());
    }

    [Fact]
    public async Task A_failed_step_is_repeated_while_the_reason_for_the_job_holds()
    {
        var job = _runner.RunAsync(Job, default);
        (await _handler.NextAsync()).Result.SetResult(Halfway);
        foreach (var resumes in new[] { true, false })
        {
            var step = await _handler.NextAsync();
            AssertEqual(Halfway, step.Progress);
            _handler.Resumes = resumes;
            step.Result.SetException(new ClusterException("no leader"));
            await _peer.Clock.SleeperAsync();
            var status = Assert.Single(Workers.GetStatuses());
            Assert.Equal(($"removal-job-{Job.Peer}", WorkerState.Failing, "no leader"), (status.Name, status.State, status.LastError));
            _peer.Clock.Advance(IWorker.DefaultRetryDelay);
        }

        await job.WaitAsync(Timeout);
        Assert.Empty(Store.List());
        Assert.Empty(Workers.GetStatuses());
    }

    [Fact]
    public async Task The_pause_after_a_step_holds_the_jobs_of_its_handler_and_no_others()
    {
        _runner.Start(Job);
        var step = await _handler.NextAsync();
        _runner.Start(Job with { Peer = TestPeer.Id(2) });
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        step.Result.SetResult(Halfway);
        await _peer.Clock.SleeperAsync();

        _runner.Start(new JobKey(JobKind.Expiry));
        await _other.NextAsync();
        var next = _handler.NextAsync();
        Assert.False(next.IsCompleted);
        _peer.Clock.Advance(TimeSpan.FromSeconds(0.5));
        await next;
    }

    [Fact]
    public async Task A_cancelled_job_ends_within_its_step_and_is_forgotten()
    {
        var job = _runner.RunAsync(Job, default);
        await _handler.NextAsync();
        Assert.Equal([Job], Store.List());

        await _runner.CancelAsync(Job, default);

        await job.WaitAsync(Timeout);
        Assert.Empty(Store.List());
    }

    [Fact]
    public void Any_job_is_read_as_it_was_stored_and_unknown_kinds_are_left_alone()
    {
        var random = new Random(1);
        for (var i = 0; i < 100; i++)
        {
            var job = new JobKey((JobKind)(100 + i), i % 2 == 0 ? default : TestPeer.Id(random.Next()));
            var cursor = new byte[random.Next(80)];
            random.NextBytes(cursor);
            var progress = new JobProgress(cursor, random.NextInt64(), random.NextInt64(), random.NextInt64());
            Store.Save(job, progress);
            _runner.Resume();
            Assert.Equal(job, Store.List()[i]);
            AssertEqual(progress, Store.Find(job)!.Value);
        }
    }

    private static void AssertEqual(JobProgress expected, JobProgress actual)
    {
        Assert.Equal(expected.Cursor.ToArray(), actual.Cursor.ToArray());
        Assert.Equal(expected, actual with { Cursor = expected.Cursor });
    }

    private JobRunner CreateRunner() => new(Store, [_handler, _other], Workers, _peer.Clock, NullLogger.Instance);

    private sealed record Step(JobKey Job, JobProgress Progress, TaskCompletionSource<JobProgress> Result);

    /// <summary>A handler whose steps the test completes.</summary>
    private sealed class FakeJobHandler(JobKind kind) : IJobHandler
    {
        private readonly Channel<Step> _steps = Channel.CreateUnbounded<Step>();

        public bool Resumes { get; set; } = true;

        public IReadOnlyList<JobKind> Kinds => [kind];

        public bool ShouldStart(JobKey job) => true;

        public bool ShouldResume(JobKey job) => Resumes;

        public async Task<JobProgress> StepAsync(JobKey job, JobProgress progress, CancellationToken cancellationToken)
        {
            var step = new Step(job, progress, new(TaskCreationOptions.RunContinuationsAsynchronously));
            await _steps.Writer.WriteAsync(step, cancellationToken);
            return await step.Result.Task.WaitAsync(cancellationToken);
        }

        public Task<Step> NextAsync() => _steps.Reader.ReadAsync().AsTask().WaitAsync(Timeout);
    }
}
