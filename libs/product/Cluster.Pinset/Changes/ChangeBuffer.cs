namespace Cluster.Pinset.Changes;

/// <summary>
/// The last changes in memory, so that watchers that keep up need no disk access. Bounded in number and bytes; the oldest are removed first. Also
/// signals waiting watchers.
/// </summary>
internal sealed class ChangeBuffer
{
    private const int MaxChanges = 8192;
    private const long MaxBytes = 2 << 20;

    private readonly Lock _lock = new();
    private StateChange[] _ring = new StateChange[64];
    private int _oldest;
    private int _count;
    private long _bytes;
    private ulong _last;
    private TaskCompletionSource _next = CreateSignal();

    internal ChangeBuffer(ulong last) => _last = last;

    internal void Publish(ReadOnlySpan<StateChange> changes, ulong last)
    {
        TaskCompletionSource rung;
        lock (_lock)
        {
            foreach (var change in changes)
            {
                if (_count == MaxChanges)
                    DropOldest();
                else if (_count == _ring.Length)
                    Grow();
                _ring[(_oldest + _count++) % _ring.Length] = change;
                _bytes += change.Record.Length;
            }

            while (_bytes > MaxBytes)
                DropOldest();
            _last = last;
            rung = _next;
            _next = CreateSignal();
        }

        rung.SetResult();
    }

    /// <summary>After a replacement of the state: nothing that was remembered holds any more.</summary>
    internal void Restart(ulong last)
    {
        TaskCompletionSource rung;
        lock (_lock)
        {
            Array.Clear(_ring);
            _count = 0;
            _bytes = 0;
            _last = last;
            rung = _next;
            _next = CreateSignal();
        }

        rung.SetResult();
    }

    /// <summary>Adds the changes after a sequence number; returns false if they are no longer in memory.</summary>
    internal bool TryRead(ulong after, int maxChanges, int maxBytes, List<StateChange> into)
    {
        lock (_lock)
        {
            if (after >= _last)
                return true;
            // Numbers follow each other without gaps, so the place of one is known.
            if (_count == 0 || _ring[_oldest].Sequence > after + 1)
                return false;
            var bytes = 0;
            for (var i = (int)(after + 1 - _ring[_oldest].Sequence); i < _count; i++)
            {
                ref readonly var change = ref _ring[(_oldest + i) % _ring.Length];
                if (into.Count == maxChanges || (into.Count > 0 && bytes + change.Record.Length > maxBytes))
                    break;
                bytes += change.Record.Length;
                into.Add(change);
            }

            return true;
        }
    }

    /// <summary>Completes when a change after the number exists, or the state was replaced.</summary>
    internal Task WaitAsync(ulong after, CancellationToken cancellationToken)
    {
        lock (_lock)
            return _last > after ? Task.CompletedTask : _next.Task.WaitAsync(cancellationToken);
    }

    private void Grow()
    {
        _ring = [.. _ring.AsSpan(_oldest), .. _ring.AsSpan(0, _oldest), .. new StateChange[_ring.Length]];
        _oldest = 0;
    }

    private void DropOldest()
    {
        _bytes -= _ring[_oldest].Record.Length;
        _ring[_oldest] = default;
        _oldest = (_oldest + 1) % _ring.Length;
        _count--;
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
