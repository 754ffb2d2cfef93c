using System.Diagnostics.CodeAnalysis;

namespace Cluster.Hosting;

/// <summary>Remembers values for a fixed time. A full cache forgets its oldest entry. Thread-safe.</summary>
public sealed class ExpiringCache<TKey, TValue>(TimeSpan ttl, TimeProvider timeProvider, int capacity = 4096)
    where TKey : notnull
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TKey, (TValue Value, long Time)> _entries = [];
    private readonly Queue<(TKey Key, long Time)> _order = [];

    public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        lock (_lock)
        {
            var isValid = _entries.TryGetValue(key, out var entry) && timeProvider.GetElapsedTime(entry.Time) < ttl;
            value = entry.Value;
            return isValid;
        }
    }

    /// <summary>Stores a value.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="time">The timestamp from which its age counts, which should be taken before the value was looked up.</param>
    public void Set(TKey key, TValue value, long time)
    {
        lock (_lock)
        {
            while (_order.TryPeek(out var oldest) && (_order.Count >= capacity || timeProvider.GetElapsedTime(oldest.Time) >= ttl))
            {
                _order.Dequeue();
                if (_entries.TryGetValue(oldest.Key, out var entry) && entry.Time == oldest.Time)
                    _entries.Remove(oldest.Key);
            }

            _entries[key] = (value, time);
            _order.Enqueue((key, time));
        }
    }
}
