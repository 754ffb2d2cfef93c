using System.Threading.Tasks.Sources;

namespace Libp2p.Muxing;

/// <summary>
/// Wakes one waiter. A set signal stays set until it is waited for once. Waiting allocates nothing. At most one waiter at a time.
/// </summary>
internal sealed class AsyncAutoResetEvent : IValueTaskSource
{
    private readonly Lock _gate = new();
    private ManualResetValueTaskSourceCore<bool> _source = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _registration;
    private bool _set;
    private bool _waiting;

    public void Set()
    {
        lock (_gate)
        {
            if (!_waiting)
            {
                _set = true;
                return;
            }
            _waiting = false;
        }
        _source.SetResult(true);
    }

    public ValueTask WaitAsync(CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            if (_set)
            {
                _set = false;
                return default;
            }
            if (cancellationToken.IsCancellationRequested) return ValueTask.FromCanceled(cancellationToken);
            if (_waiting) throw new InvalidOperationException("Two calls wait at the same time; a stream has one reader and one writer.");
            _waiting = true;
            _source.Reset();
        }
        if (cancellationToken.CanBeCanceled)
            _registration = cancellationToken.UnsafeRegister(static (state, token) => ((AsyncAutoResetEvent)state!).Cancel(token), this);
        return new ValueTask(this, _source.Version);
    }

    private void Cancel(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (!_waiting) return;
            _waiting = false;
        }
        _source.SetException(new OperationCanceledException(cancellationToken));
    }

    void IValueTaskSource.GetResult(short token)
    {
        _registration.Dispose();
        _registration = default;
        _source.GetResult(token);
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);
}
