using System.Globalization;

namespace Libp2p.Transfers;

/// <summary>
/// Ends a transfer whose neighbour is silent or stuck, and never one that is only slow. A watch runs from its creation, and has a timer
/// only while it runs. Thread-safe.
/// </summary>
public sealed class TransferWatch : IDisposable
{
    /// <summary>The time without progress after which a transfer is slow.</summary>
    public static readonly TimeSpan SlowTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The time without a sign of life after which a neighbour is silent.</summary>
    public static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The time without progress after which a transfer is stuck.</summary>
    public static readonly TimeSpan DefaultStuckTimeout = TimeSpan.FromMinutes(2);

    // If this process was paused itself, the clock jumps while the answers wait unread. So silence must be seen by several checks.
    private const int MinSilentChecks = 5;

    private static readonly TimeSpan ProbeDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _source = new();
    private readonly CancellationTokenRegistration _caller;
    private readonly ITimer _timer;
    private ILiveness? _neighbour;
    private Func<long>? _counter;
    private TaskCompletionSource? _slow;
    private TimeSpan _stuckTimeout = DefaultStuckTimeout;
    private TransferVerdict _verdict;
    private long _counted;
    private long _moved;
    private long _checked;
    private int _silentChecks;
    private bool _isSuspended;
    private bool _isTimerSet;
    private bool _hasEnded;

    /// <summary>Starts the watch.</summary>
    /// <param name="neighbour">The neighbour, or null if it cannot be probed. Then the transfer can be stuck, but never silent.</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="cancellationToken">The caller's token.</param>
    public TransferWatch(ILiveness? neighbour, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        (_neighbour, _time, Token) = (neighbour, timeProvider, _source.Token);
        _moved = _checked = timeProvider.GetTimestamp();
        _timer = timeProvider.CreateTimer(
            static self => ((TransferWatch)self!).Check(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        lock (_lock)
            SetTimer();
        _caller = cancellationToken.UnsafeRegister(static self => ((TransferWatch)self!).Cancel(), this);
    }

    /// <summary>The token for the transfer. It is cancelled when the transfer has failed, and when the caller's token is.</summary>
    public CancellationToken Token { get; }

    /// <summary>The current judgement.</summary>
    public TransferVerdict Verdict
    {
        get
        {
            lock (_lock)
                return _verdict;
        }
    }

    /// <summary>Whether the watch, and not the caller, has cancelled <see cref="Token"/>.</summary>
    public bool HasFailed => Verdict is TransferVerdict.Silent or TransferVerdict.Stuck;

    /// <summary>Completes when the transfer is slow or has failed. After new progress, it is a new task.</summary>
    public Task WhenSlow
    {
        get
        {
            lock (_lock)
                return _verdict == TransferVerdict.Moving ? (_slow ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task
                    : Task.CompletedTask;
        }
    }

    /// <summary>The time without progress that ends the transfer. Raise it while the neighbour does work that moves no bytes.</summary>
    public TimeSpan StuckTimeout
    {
        get
        {
            lock (_lock)
                return _stuckTimeout;
        }

        set
        {
            lock (_lock)
                _stuckTimeout = value;
        }
    }

    /// <summary>The reason of the failure, as a clause without a subject, such as "no answer for 10 s".</summary>
    public string Reason => Verdict == TransferVerdict.Silent
        ? string.Create(CultureInfo.InvariantCulture, $"no answer for {SilenceTimeout.TotalSeconds:0} s")
        : string.Create(CultureInfo.InvariantCulture, $"no progress for {StuckTimeout.TotalSeconds:0} s");

    /// <summary>Returns the exception for a transfer that <see cref="HasFailed"/>.</summary>
    public TransferException ToException() => new(Verdict, Reason);

    /// <summary>Changes the neighbour, and takes every change of a counter as progress. The counter is read once a second.</summary>
    public void Follow(ILiveness? neighbour, Func<long> counter)
    {
        var counted = counter();
        lock (_lock)
        {
            (_neighbour, _counter, _counted) = (neighbour, counter, counted);
            MarkMoved();
        }
    }

    /// <summary>Records that bytes have moved.</summary>
    public void Advance()
    {
        lock (_lock)
            MarkMoved();
    }

    /// <summary>Stops judging until <see cref="Resume"/>, because the transfer waits for something other than its neighbour.</summary>
    public void Suspend()
    {
        lock (_lock)
        {
            _isSuspended = true;
            MarkMoved();
        }
    }

    /// <summary>Starts a new wait for the neighbour. It is cheap enough to be called for each piece of a transfer.</summary>
    public void Resume()
    {
        lock (_lock)
        {
            _isSuspended = false;
            MarkMoved();
            SetTimer();
        }
    }

    /// <summary>Stops the watch without cancelling <see cref="Token"/>.</summary>
    public void Dispose()
    {
        lock (_lock)
            _hasEnded = true;
        _caller.Dispose();
        _timer.Dispose();

        // The source has no timer and no links. It is not disposed, because a check on another thread may be about to cancel it.
    }

    private void MarkMoved()
    {
        _moved = _time.GetTimestamp();
        if (_verdict == TransferVerdict.Slow)
            _verdict = TransferVerdict.Moving;
    }

    private void SetTimer()
    {
        if (_isTimerSet || _hasEnded)
            return;
        _isTimerSet = true;
        _timer.Change(CheckInterval, Timeout.InfiniteTimeSpan);
    }

    private void Cancel()
    {
        lock (_lock)
            _hasEnded = true;
        _source.Cancel();
    }

    private void Check()
    {
        // The counter and the neighbour have locks of their own, so they are called outside of this one.
        var (neighbour, counter) = (Volatile.Read(ref _neighbour), Volatile.Read(ref _counter));
        var (counted, silence) = (counter?.Invoke(), neighbour?.Silence ?? TimeSpan.Zero);
        bool needsProbe, hasFailed;
        lock (_lock)
        {
            _isTimerSet = false;
            if (_hasEnded || _isSuspended)
                return;
            if (counted is { } count && count != _counted)
            {
                _counted = count;
                MarkMoved();
            }

            var standstill = _time.GetElapsedTime(_moved);
            silence = silence < standstill ? silence : standstill;
            needsProbe = silence >= ProbeDelay;
            _verdict = Judge(silence, standstill);
            _hasEnded = hasFailed = _verdict is TransferVerdict.Silent or TransferVerdict.Stuck;
            if (_verdict != TransferVerdict.Moving)
                Interlocked.Exchange(ref _slow, null)?.SetResult();
            SetTimer();
        }

        if (hasFailed)
            _source.Cancel();
        else if (needsProbe)
            neighbour?.Probe();
    }

    private TransferVerdict Judge(TimeSpan silence, TimeSpan standstill)
    {
        _silentChecks = silence > _time.GetElapsedTime(_checked) ? _silentChecks + 1 : 0;
        _checked = _time.GetTimestamp();
        if (silence >= SilenceTimeout && _silentChecks >= MinSilentChecks)
            return TransferVerdict.Silent;
        if (standstill >= _stuckTimeout)
            return TransferVerdict.Stuck;
        return standstill >= SlowTimeout ? TransferVerdict.Slow : TransferVerdict.Moving;
    }
}
