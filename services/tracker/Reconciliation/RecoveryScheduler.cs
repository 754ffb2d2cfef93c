using Cluster.Hosting.Workers;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Pinset;
using Grpc.Core;
using Retries;

namespace Cluster.Tracker.Reconciliation;

/// <summary>
/// Schedules comparisons of the index with the IPFS daemon: at the start, every `pin_recover_interval` after the last one, after a snapshot with unknown pins, when
/// the IPFS daemon returns, for a large listing, and when very many pins are queued. <see cref="PinStatusVerifier"/> and <see cref="PinListingPolicy"/> have the
/// details.
/// </summary>
public sealed class RecoveryScheduler
{
    private static readonly Backoff RetryDelays = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    // A listing completes only pins that were queued when it began: so it waits for the end of a burst, for a limited time.
    private static readonly TimeSpan QuietPeriod = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxQuietPeriodWait = TimeSpan.FromSeconds(5);

    // A peer that holds nothing at its start joins, most likely, and has no use for its daemon's list just then.
    private static readonly TimeSpan NewPeerDelay = TimeSpan.FromSeconds(10);

    private readonly PinTracker _tracker;
    private readonly ConnectorConnection _link;
    private readonly PinReconciler _comparison;
    private readonly StateWatcher _watcher;
    private readonly TimeProvider _time;
    private readonly long _started;
    private readonly ILogger _logger;
    private readonly Signal _signal = new();
    private readonly Lock _lock = new();
    private readonly PinListingPolicy _backlog = new();
    private DateTimeOffset? _burstSince;
    private DateTimeOffset _backlogAt = DateTimeOffset.MinValue;
    private bool _isNewPeer;
    private bool _everUp;
    private bool _listingWants;
    private DateTimeOffset _recoverAt;
    private DateTimeOffset _comparedAt = DateTimeOffset.MinValue;

    public RecoveryScheduler(
        PinTracker tracker, ConnectorConnection link, PinReconciler comparison, PinStatusVerifier word, StateWatcher watcher, TimeProvider time,
        ILogger logger)
    {
        _tracker = tracker;
        _link = link;
        _comparison = comparison;
        _watcher = watcher;
        _time = time;
        _started = time.GetTimestamp();
        _logger = logger;
        _recoverAt = Now;
        _isNewPeer = tracker.Total == 0;
        link.IpfsAvailable += OnDaemonUp;
        watcher.ReconciliationRequested += () => Wake(() => _recoverAt = Now);
        watcher.Handled += CheckBacklog;
        word.ReconciliationRequested += () => Wake(() => _listingWants = true);
    }

    /// <summary>A monotonic time, so that setting the clock back delays no comparison.</summary>
    private DateTimeOffset Now => DateTimeOffset.UnixEpoch + _time.GetElapsedTime(_started);

    public async Task RunAsync(CancellationToken cancellation)
    {
        await _watcher.InitialSyncCompleted.WaitAsync(cancellation);
        var retry = RetryDelays.First;
        while (true)
        {
            var (recover, compare, backlog) = GetDueWork();
            if (recover || compare || backlog)
            {
                try
                {
                    await CompareAsync(recover, backlog, cancellation);
                    retry = RetryDelays.First;
                    if (recover)
                        ScheduleRecovery(_tracker.Settings.PinRecoverInterval);
                }
                catch (RpcException e)
                {
                    TrackerLog.CompareFailed(_logger, retry, e.Status.Detail);
                    if (recover)
                        ScheduleRecovery(retry);
                    if (backlog)
                        Change(() => (_burstSince, _backlogAt) = (Now, Now + retry));
                    retry = RetryDelays.Next(retry);
                }
            }

            await SleepAsync(cancellation);
        }
    }

    /// <summary>The IPFS daemon may have returned with another repository.</summary>
    private void OnDaemonUp() => Wake(() =>
    {
        // At the start everything is compared anyway.
        var at = Now + _tracker.Settings.UnavailableRetryDelay;
        if (_everUp && at < _recoverAt)
            _recoverAt = at;
        _everUp = true;
    });

    /// <summary>Returns the due work and marks it as done.</summary>
    private (bool Recover, bool Compare, bool Backlog) GetDueWork()
    {
        lock (_lock)
        {
            var now = Now;
            if (_isNewPeer && _recoverAt <= now)
                _recoverAt = now + NewPeerDelay;
            _isNewPeer = false;
            var recover = _recoverAt <= now;
            var compare = _listingWants && _comparedAt + PinStatusVerifier.MaxReconciliationAge <= now;
            _listingWants = false;
            var backlog = _burstSince is not null && _backlogAt <= now;
            if (backlog)
                _burstSince = null;

            // Marked as done; a later request sets an earlier time again.
            if (recover)
                _recoverAt = DateTimeOffset.MaxValue;
            return (recover, compare, backlog);
        }
    }

    private void CheckBacklog()
    {
        var waiting = PinsWaiting;
        lock (_lock)
        {
            var now = Now;
            if (_burstSince is { } since)
            {
                // Later than planned: the waiting task checks again then.
                var later = now + QuietPeriod;
                if (later <= since + MaxQuietPeriodWait && later > _backlogAt)
                    _backlogAt = later;
                return;
            }

            // An unavailable IPFS daemon is compared when it returns.
            if (_link.Health is { Up: false } || !_backlog.ShouldList(waiting))
                return;
            (_burstSince, _backlogAt) = (now, now + QuietPeriod);
            _signal.Set();
        }
    }

    private long PinsWaiting
    {
        get
        {
            var counts = _tracker.Counts;
            return counts.PriorityQueued + counts.NormalQueued;
        }
    }

    /// <summary>Schedules the next recovery, or keeps an earlier one that was requested meanwhile.</summary>
    private void ScheduleRecovery(TimeSpan wait) => Change(() =>
    {
        var at = Now + wait;
        _recoverAt = at < _recoverAt ? at : _recoverAt;
    });

    private async Task CompareAsync(bool recover, bool backlog, CancellationToken cancellation)
    {
        var waiting = PinsWaiting;
        var result = await _comparison.RunAsync(recover, waiting: recover || backlog, null, cancellation);
        Change(() => _comparedAt = Now);
        if (result is not { } found)
            return;
        TrackerLog.Compared(_logger, found.Compared, found.DaemonPins, found.Lost, found.Found);
        if (found.Spared > 0)
            TrackerLog.Spared(_logger, found.Spared, waiting);
        if (backlog)
            Change(() => _backlog.Listed(waiting, found.Spared, found.DaemonPins));
        CheckBacklog();
    }

    private async Task SleepAsync(CancellationToken cancellation)
    {
        TimeSpan wait;
        lock (_lock)
        {
            var next = _recoverAt;
            if (_burstSince is not null && _backlogAt < next)
                next = _backlogAt;
            wait = next - Now;
        }

        if (wait <= TimeSpan.Zero)
            return;
        using var woken = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var pause = Task.Delay(wait < TimeSpan.FromDays(1) ? wait : TimeSpan.FromDays(1), _time, woken.Token);
        await Task.WhenAny(pause, _signal.WaitAsync(woken.Token));
        await woken.CancelAsync();
        cancellation.ThrowIfCancellationRequested();
    }

    private void Wake(Action change)
    {
        lock (_lock)
        {
            change();
            _signal.Set();
        }
    }

    private void Change(Action change)
    {
        lock (_lock)
            change();
    }
}
