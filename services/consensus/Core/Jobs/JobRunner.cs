using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Jobs;

/// <summary>
/// Runs each long job as a worker, and stores its progress after each step. Jobs of one handler take turns; those of different handlers do
/// not wait for each other. Thread-safe.
/// </summary>
public sealed class JobRunner : IAsyncDisposable
{
    /// <summary>Pause after a step, as a share of its duration: steps are slow when users keep the peer busy.</summary>
    private static readonly WorkRest Rest = new(0.5) { Max = TimeSpan.FromSeconds(1) };

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(10);

    private readonly JobStore _store;
    private readonly WorkerRunner _workers;
    private readonly TimeProvider _timeProvider;
    private readonly ILogger _logger;
    private readonly Dictionary<JobKind, Lane> _lanes = [];
    private readonly Lock _lock = new();
    private readonly Dictionary<JobKey, RunningJob> _running = [];
    private bool _stopped;

    /// <summary>Creates a runner. Stored jobs wait for <see cref="Resume"/>.</summary>
    public JobRunner(JobStore store, IEnumerable<IJobHandler> handlers, WorkerRunner workers, TimeProvider timeProvider, ILogger logger)
    {
        _store = store;
        _workers = workers;
        _timeProvider = timeProvider;
        _logger = logger;
        foreach (var handler in handlers)
        {
            var lane = new Lane(handler, new SemaphoreSlim(1));
            foreach (var kind in handler.Kinds)
                _lanes.Add(kind, lane);
        }
    }

    /// <summary>Occurs after the last step of a job.</summary>
    public event Action<JobKey, JobProgress>? Completed;

    /// <summary>Starts a job from its beginning, unless it is running or its handler sees no need.</summary>
    public void Start(JobKey job) => FindOrStart(job);

    /// <summary>Starts a job as <see cref="Start"/> does, and returns its progress when it has completed or was stopped.</summary>
    /// <param name="job">The job.</param>
    /// <param name="cancellationToken">Ends the wait; the job goes on.</param>
    public async Task<JobProgress> RunAsync(JobKey job, CancellationToken cancellationToken) =>
        FindOrStart(job) is { } running ? await running.Completion.WaitAsync(cancellationToken) : default;

    /// <summary>Continues the stored jobs at their cursors. Kinds of a later version stay stored.</summary>
    public void Resume()
    {
        lock (_lock)
        {
            if (_stopped)
                return;
            foreach (var job in _store.List())
            {
                if (_lanes.ContainsKey(job.Kind) && !_running.ContainsKey(job) && _store.Find(job) is { } progress)
                    Launch(job, progress, interrupted: true);
            }
        }
    }

    /// <summary>Ends a running or stored job for good. Its completed steps stay in effect.</summary>
    public async Task CancelAsync(JobKey job, CancellationToken cancellationToken)
    {
        RunningJob? running;
        lock (_lock)
            running = _running.GetValueOrDefault(job);
        if (running is not null)
            await running.StopAsync().WaitAsync(cancellationToken);
        if (_store.Find(job) is not null)
            _store.Remove(job);
    }

    /// <summary>Stops all jobs and waits for them. They stay stored.</summary>
    public async ValueTask DisposeAsync()
    {
        RunningJob[] jobs;
        lock (_lock)
        {
            _stopped = true;
            jobs = [.. _running.Values];
        }

        await Task.WhenAll(jobs.Select(static job => job.StopAsync()));
    }

    private RunningJob? FindOrStart(JobKey job)
    {
        lock (_lock)
        {
            if (_running.TryGetValue(job, out var running))
                return running;
            return !_stopped && _lanes[job.Kind].Handler.ShouldStart(job) ? Launch(job, default, interrupted: false) : null;
        }
    }

    private RunningJob Launch(JobKey job, JobProgress progress, bool interrupted)
    {
        // Without a timer or a link the source needs no disposal, so a job can be stopped while it completes.
        var stop = new CancellationTokenSource();
        var steps = new JobSteps(this, job, progress, interrupted);
        return _running[job] = new RunningJob(stop, Task.Run(() => ExecuteAsync(steps, stop.Token)));
    }

    private async Task<JobProgress> ExecuteAsync(JobSteps steps, CancellationToken cancellationToken)
    {
        await _workers.RunAsync(steps, cancellationToken);
        lock (_lock)
            _running.Remove(steps.Job);
        return steps.Progress;
    }

    private async Task<JobProgress> TakeTurnAsync(JobKey job, JobProgress progress, CancellationToken cancellationToken)
    {
        var lane = _lanes[job.Kind];
        if (progress.Cursor.IsEmpty)
            _store.Save(job, progress);
        await lane.Turn.WaitAsync(cancellationToken);
        try
        {
            var started = _timeProvider.GetTimestamp();
            progress = await lane.Handler.StepAsync(job, progress, cancellationToken);
            if (progress.Cursor.IsEmpty)
                return progress;
            _store.Save(job, progress);

            // Within the turn, so that many jobs take no more time from users than one.
            await PauseAsync(Rest.After(_timeProvider.GetElapsedTime(started)), cancellationToken);
            return progress;
        }
        finally
        {
            lane.Turn.Release();
        }
    }

    /// <summary>Waits for a delay, or until the job is stopped.</summary>
    private async Task PauseAsync(TimeSpan delay, CancellationToken cancellationToken) =>
        await Task.Delay(delay, _timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>The worker of one job.</summary>
    /// <param name="runner">The runner of the job.</param>
    /// <param name="job">The job.</param>
    /// <param name="progress">Where it begins.</param>
    /// <param name="isInterrupted">Whether a restart or a failed step has intervened, so that its reason may have gone.</param>
    private sealed class JobSteps(JobRunner runner, JobKey job, JobProgress progress, bool isInterrupted) : IWorker
    {
        private long _reported = runner._timeProvider.GetTimestamp();

        public string Name { get; } = $"{job.Kind.ToString().ToLowerInvariant()}-job" + (job.Peer.IsDefined ? $"-{job.Peer}" : "");

        public JobKey Job => job;

        public JobProgress Progress => progress;

        public async Task<Pace> StepAsync(CancellationToken cancellationToken)
        {
            if (isInterrupted && !runner._lanes[job.Kind].Handler.ShouldResume(job))
            {
                runner._store.Remove(job);
                return Pace.Done;
            }

            // It stays set if the step throws.
            isInterrupted = true;
            progress = await runner.TakeTurnAsync(job, progress, cancellationToken);
            if (progress.Cursor.IsEmpty)
            {
                runner._store.Remove(job);
                runner.Completed?.Invoke(job, progress);
                return Pace.Done;
            }

            isInterrupted = false;
            if (runner._timeProvider.GetElapsedTime(_reported) >= ReportInterval)
            {
                JobLog.Progress(runner._logger, job, progress.Examined, progress.Changed, progress.Failed);
                _reported = runner._timeProvider.GetTimestamp();
            }

            return Pace.Busy;
        }
    }

    private sealed record Lane(IJobHandler Handler, SemaphoreSlim Turn);

    private sealed record RunningJob(CancellationTokenSource Stop, Task<JobProgress> Completion)
    {
        public async Task StopAsync()
        {
            await Stop.CancelAsync();
            await Completion;
        }
    }
}
