namespace Cluster.Consensus.Jobs;

/// <summary>
/// Runs long jobs step by step in the background. It stores their progress, pauses between steps and repeats a step that failed. Jobs of
/// one handler take turns; those of different handlers do not wait for each other. Thread-safe.
/// </summary>
public sealed class JobRunner : IAsyncDisposable
{
    /// <summary>Delay before a failed step is repeated.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    /// <summary>Pause after a step, as a share of its duration: steps are slow when users keep the peer busy.</summary>
    private const double PauseShare = 0.5;

    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(10);

    private readonly JobStore _store;
    private readonly TimeProvider _timeProvider;
    private readonly ILogger _logger;
    private readonly Dictionary<JobKind, Lane> _lanes = [];
    private readonly Lock _lock = new();
    private readonly Dictionary<JobKey, RunningJob> _running = [];
    private bool _stopped;

    /// <summary>Creates a runner. Stored jobs wait for <see cref="Resume"/>.</summary>
    public JobRunner(JobStore store, IEnumerable<IJobHandler> handlers, TimeProvider timeProvider, ILogger logger)
    {
        _store = store;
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
        return _running[job] = new RunningJob(stop, Task.Run(() => ExecuteAsync(job, progress, interrupted, stop.Token)));
    }

    private async Task<JobProgress> ExecuteAsync(JobKey job, JobProgress progress, bool interrupted, CancellationToken cancellationToken)
    {
        var lane = _lanes[job.Kind];
        var reported = _timeProvider.GetTimestamp();
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                var wanted = !interrupted || lane.Handler.ShouldResume(job);
                interrupted = false;
                if (wanted)
                    progress = await StepAsync(lane, job, progress, cancellationToken);
                if (!wanted || progress.Cursor.IsEmpty)
                {
                    _store.Remove(job);
                    if (wanted)
                        Completed?.Invoke(job, progress);
                    break;
                }

                if (_timeProvider.GetElapsedTime(reported) >= ReportInterval)
                {
                    JobLog.Progress(_logger, job, progress.Examined, progress.Changed, progress.Failed);
                    reported = _timeProvider.GetTimestamp();
                }
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                break;
            }
            catch (Exception e)
            {
                JobLog.StepFailed(_logger, Failures.IsExpected(e) ? null : e, job, e.Message);
                interrupted = true;
                await PauseAsync(RetryDelay, cancellationToken);
            }
        }

        lock (_lock)
            _running.Remove(job);
        return progress;
    }

    private async Task<JobProgress> StepAsync(Lane lane, JobKey job, JobProgress progress, CancellationToken cancellationToken)
    {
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
            var pause = _timeProvider.GetElapsedTime(started) * PauseShare;
            await PauseAsync(pause < MaxPause ? pause : MaxPause, cancellationToken);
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
