using Cluster.Contracts.V1;
using Cluster.Hosting.Telemetry;
using Cluster.Storage;
using Cluster.Tracker.Index;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Pinset;
using Ipld;

namespace Cluster.Tracker;

/// <summary>Where the tracker's requests to the daemon go. Called while the tracker is locked: must neither block nor call back.</summary>
public interface IRequestSink
{
    void Send(TrackerCommand action);
}

/// <summary>The end of one request.</summary>
/// <param name="Error">Null on success.</param>
/// <param name="Found">Result of a check.</param>
public readonly record struct RequestResult(ulong Id, string? Error, RequestFailureKind Failure, IpfsPinStatus Found = IpfsPinStatus.Unpinned);

/// <summary>
/// The <see cref="OperationTracker"/> with its index, its clock and a lock around them. Every change is committed before the lock is
/// let go, so that whoever reads the index sees what the tracker knows. While the disk is full, changes stay in memory and are committed as soon as there is room.
/// </summary>
public sealed partial class PinTracker : IDisposable
{
    private const int RowsPerInput = 256;

    /// <summary>Retries and graces are due at a time of day, and a timer that is running does not notice when the clock is set.</summary>
    private const int MaxTimerMilliseconds = 10_000;

    /// <summary>Interval of attempts to write to a full disk.</summary>
    private static readonly TimeSpan DiskFullRetryDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly PinIndex _index;
    private readonly OperationTracker _core;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ILogger _operations;
    private readonly ITimer _timer;
    private readonly TimeSpan _runningTimeOffset;
    private readonly TaskCompletionSource _fault = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IRequestSink? _sink;
    private DateTimeOffset? _wake;
    private StorageException? _diskFull;
    private TaskCompletionSource? _space;
    private bool _disposed;

    /// <param name="index">The items.</param>
    /// <param name="settings">Limits and times.</param>
    /// <param name="time">Clock.</param>
    /// <param name="logger">Facility <c>pintracker</c>.</param>
    /// <param name="operations">Facility <c>optracker</c>; null for the other one.</param>
    public PinTracker(PinIndex index, TrackerOptions settings, TimeProvider time, ILogger logger, ILogger? operations = null)
    {
        ArgumentNullException.ThrowIfNull(index);
        ArgumentNullException.ThrowIfNull(time);
        _index = index;
        _time = time;
        _logger = logger;
        _operations = operations ?? logger;
        Settings = settings;
        Traces = new TraceContexts<Cid>(TimeSpan.FromHours(1), time);
        _core = new OperationTracker(index, settings, index.Position.Generation, logger);
        _runningTimeOffset = index.RunningTime - time.GetElapsedTime(0);
        _timer = time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Sequence.Advance(index.Position.Sequence);
        _core.Scheduler.PauseUnpins();
        Changes = new ChangeApplier(this, _core, index, logger);
        ApplyInput(now => _core.Load(now));
    }

    public TrackerOptions Settings { get; }

    /// <inheritdoc cref="PinIndex.RunningTime"/>
    public TimeSpan RunningTime => _runningTimeOffset + _time.GetElapsedTime(0);

    public ChangeApplier Changes { get; }

    /// <summary>The progress of the running snapshot; null if there is none.</summary>
    public StateLoad? Load { get; internal set; }

    /// <inheritdoc cref="IPinIndex.Omissions"/>
    public Omissions Omissions
    {
        get
        {
            lock (_lock)
                return _index.Omissions;
        }
    }

    /// <summary>Traces that the operations belong to. An operation may wait in the queue for long.</summary>
    internal TraceContexts<Cid> Traces { get; }

    /// <summary>How far the changes of the pinset have been handled.</summary>
    public SequenceWaiter Sequence { get; } = new();

    /// <summary>Completes when the disk is no longer full.</summary>
    public Task DiskSpaceAvailable
    {
        get
        {
            lock (_lock)
                return _space?.Task ?? Task.CompletedTask;
        }
    }

    /// <summary>Where to go on watching the pinset.</summary>
    public WatchPosition Position
    {
        get
        {
            lock (_lock)
                return _index.Position;
        }
    }

    /// <summary>Fails when the index can no longer be written; the process is of no use then.</summary>
    public Task Failed => _fault.Task;

    /// <summary>Items in a state, as the index has them: what is being pinned counts as queued.</summary>
    public long Count(TrackedPinState state) => _index.Count(state);

    /// <inheritdoc cref="PinIndex.CountContent"/>
    public long CountContent(TrackedPinState state) => _index.CountContent(state);

    /// <summary>Items of all states.</summary>
    public long Total => _index.Total;

    /// <summary>Whether the pinset is being read anew.</summary>
    public bool InSnapshot
    {
        get
        {
            lock (_lock)
                return _core.InSnapshot;
        }
    }

    public QueueCounts Counts => Read(static core => core.Scheduler.Counts);

    /// <summary>The connector is there: waiting requests go to the sink, now and later.</summary>
    public void Connect(IRequestSink sink) => ApplyInput(now =>
    {
        _sink = sink;
        _core.Scheduler.Connected(now);
    });

    /// <summary>The connector is gone.</summary>
    public void Disconnect() => ApplyInput(_ =>
    {
        _core.Scheduler.Disconnected();
        _sink = null;
    });

    /// <summary>Requests have ended.</summary>
    public void Report(IReadOnlyCollection<RequestResult> results) => ApplyInput(now =>
    {
        foreach (var result in results)
        {
            if (result.Error is null)
                _core.Scheduler.Completed(result.Id, now, result.Found);
            else
                Fail(result, now);
        }

        if (_operations.IsEnabled(LogLevel.Debug))
        {
            var counts = _core.Scheduler.Counts;
            TrackerLog.Operations(_operations, results.Count, counts.Pinning, counts.NormalQueued + counts.PriorityQueued, counts.UnpinQueued);
        }
    });

    /// <summary>The IPFS daemon received content for a pin.</summary>
    public void ReportProgress(ulong id, PinProgress progress)
    {
        lock (_lock)
        {
            _core.Scheduler.Progressed(
                id, _time.GetUtcNow(), (long)progress.Bytes, (long)progress.Nodes, progress.Batched, progress.TakenOver);
            _core.Scheduler.SetRoute(id, progress.Route);
        }
    }

    /// <inheritdoc cref="OperationScheduler.GetRunningPins"/>
    public Dictionary<Cid, RunningPin> GetRunningPins()
    {
        lock (_lock)
            return _core.Scheduler.GetRunningPins();
    }

    /// <summary>Returns the times for which those of some pins that are queued or running have searched.</summary>
    public Dictionary<Cid, TimeSpan> GetSearchTimes(IEnumerable<Cid> cids)
    {
        var times = new Dictionary<Cid, TimeSpan>();
        lock (_lock)
        {
            _core.Scheduler.Advance(_time.GetElapsedTime(0));
            foreach (var cid in cids)
            {
                if (_core.Scheduler.FindSearchTime(cid) is { } time)
                    times[cid] = time;
            }
        }

        return times;
    }

    /// <summary>The IPFS daemon is away.</summary>
    public void ReportDaemonLost() => ApplyInput(_core.Scheduler.DaemonLost);

    /// <summary>The IPFS daemon is back, or another one is in its place.</summary>
    public void ReportDaemonReturned() => ApplyInput(_core.Scheduler.DaemonReturned);

    /// <summary>A garbage collection of the IPFS daemon began or ended.</summary>
    public void ReportGarbageCollection(bool running) => ApplyInput(now => _core.Scheduler.CollectingGarbage(running, now));

    /// <summary>Status of one CID as the tracker knows it. Does not wait for commits of others.</summary>
    public PinStatus View(Cid cid)
    {
        if (Volatile.Read(ref _diskFull) is not null)
        {
            lock (_lock)
                return _core.View(cid);
        }

        _index.TryGetCommitted(cid, out var pin);
        return _core.Scheduler.ViewCommitted(cid, pin);
    }

    /// <summary>What the daemon said of some CIDs at a time; with <paramref name="recover"/> those it lost are queued again.</summary>
    public void Observe(IReadOnlyCollection<(Cid Cid, IpfsPinStatus Kind)> pins, DateTimeOffset asOf, bool recover) => ApplyInput(now =>
    {
        foreach (var (cid, kind) in pins)
        {
            _core.Observe(cid, kind, asOf, now);
            if (recover && _core.View(cid).State == TrackedPinState.UnexpectedlyUnpinned)
                _core.Recover(cid, now);
        }
    });

    /// <summary>Queues failed or lost items again; returns those that were.</summary>
    public IReadOnlyList<PinStatus> Recover(IReadOnlyCollection<Cid> cids)
    {
        var recovered = new List<PinStatus>();
        ApplyInput(now =>
        {
            foreach (var cid in cids)
            {
                if (_core.Recover(cid, now))
                    recovered.Add(_core.View(cid));
            }
        });
        return recovered;
    }

    /// <summary>
    /// A consistent view of some states (null: all) for a listing: the rows, and what is being pinned and unpinned right now, which the
    /// rows have as queued.
    /// </summary>
    public (PinIndexReader Reader, Dictionary<Cid, PinStatus> Running) OpenListing(IReadOnlyCollection<TrackedPinState>? states)
    {
        lock (_lock)
            return (_index.Read(states), _core.Scheduler.RunningCids.ToDictionary(c => c, _core.View));
    }

    /// <summary>Opens the rows of some states after a CID; null while a full disk keeps changes from being committed.</summary>
    public PinIndexReader? OpenRows(IEnumerable<TrackedPinState> states, Cid? after)
    {
        lock (_lock)
            return _diskFull is null ? _index.Read(states, after) : null;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            if (_disposed)
                return;
            _disposed = true;
            try
            {
                _index.Commit();
            }
            catch (StorageException e) when (e.Kind == StorageErrorKind.NoSpace)
            {
                // The next process continues from the last commit and repeats what came after it.
                TrackerLog.DiskFull(_logger, e.Message);
            }
        }

        _timer.Dispose();
        _index.Dispose();
    }

    private void Fail(RequestResult result, DateTimeOffset now)
    {
        if (_operations.IsEnabled(LogLevel.Debug) && _core.Scheduler.FindRunning(result.Id) is { } cid)
            TrackerLog.OperationFailed(_operations, cid, result.Error!);
        var withoutRoom = result.Failure == RequestFailureKind.NoSpace ? _core.Scheduler.FindRunning(result.Id) : null;
        _core.Scheduler.Failed(result.Id, result.Error!, result.Failure, now);

        // A volunteer skips such a pin in the same commit, so that no tool sees an error.
        if (withoutRoom is { } skipped)
            GiveUpChosen(skipped, IsFirstFetch, now);
    }

    private void OnTimer()
    {
        try
        {
            ApplyInput(now =>
            {
                _wake = null;
                _core.Tick(now);
            });
        }
        catch (Exception e)
        {
            _fault.TrySetException(e);
        }
    }

    /// <summary>Applies an input of the watch, which is repeated if the disk is full.</summary>
    internal void Commit(Action<DateTimeOffset> input, WatchPosition? reached = null)
    {
        if (!ApplyInput(input, reached))
            throw new IOException(Volatile.Read(ref _diskFull)?.Message ?? "the disk was full");
    }

    /// <summary>One change of state: input, commit, actions out, timer set. Returns false if it could not be committed because the disk is full.</summary>
    private bool ApplyInput(Action<DateTimeOffset> input, WatchPosition? reached = null)
    {
        lock (_lock)
        {
            if (_disposed)
                return true;
            var committed = TryApply(input, reached);
            foreach (var action in _core.Scheduler.DequeueCommands())
            {
                if (action is StartPin start)
                    TrackerLog.IssuingPin(_logger, start.Pin.Cid);
                else if (action is StartUnpin end)
                    TrackerLog.IssuingUnpin(_logger, end.Cid);
                _sink?.Send(action);
            }

            SetTimer();
            SignalChecks(_core.Deletions.Removals);
            SignalChecks(_core.Deletions.Moves);
            SignalScrubWork();
            return committed;
        }
    }

    private bool TryApply(Action<DateTimeOffset> input, WatchPosition? reached)
    {
        try
        {
            var now = _time.GetUtcNow();
            _core.Advance(now, _time.GetElapsedTime(0));
            if (Settings.MinRetention > TimeSpan.Zero)
                _index.RunningTime = RunningTime;
            input(now);
            Changes.CommitIndex(reached);
            _core.Scheduler.OnCommitted();
            if (_diskFull is not null)
                TrackerLog.DiskHasSpace(_logger);
            Volatile.Write(ref _diskFull, null);
            _space?.TrySetResult();
            _space = null;
            return true;
        }
        catch (StorageException e) when (e.Kind == StorageErrorKind.NoSpace)
        {
            if (_diskFull is null)
                TrackerLog.DiskFull(_logger, e.Message);
            Volatile.Write(ref _diskFull, e);
            _space ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return false;
        }
        catch (Exception e)
        {
            _fault.TrySetException(e);
            throw;
        }
    }

    private void SetTimer()
    {
        var next = _diskFull is null ? _core.Scheduler.NextWake : _time.GetUtcNow() + DiskFullRetryDelay;
        if (next == _wake)
            return;
        _wake = next;
        if (next is not { } at)
        {
            _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            return;
        }

        var wait = at - _time.GetUtcNow();
        // A millisecond at least, for a clock that is read in coarser steps than the timer runs.
        _timer.Change(TimeSpan.FromMilliseconds(Math.Clamp(wait.TotalMilliseconds + 1, 1, MaxTimerMilliseconds)), Timeout.InfiniteTimeSpan);
    }
}
