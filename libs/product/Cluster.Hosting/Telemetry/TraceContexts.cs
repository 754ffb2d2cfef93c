namespace Cluster.Hosting.Telemetry;

/// <summary>
/// Remembers which trace something belongs to, where the context cannot travel with it: a change of the pinset on its way through the database, for example.
/// Bounded: the oldest entries are dropped. Thread-safe.
/// </summary>
/// <typeparam name="TKey">What is traced.</typeparam>
/// <param name="lifetime">How long an entry is valid, so that later work on the same key is not added to an old trace.</param>
/// <param name="timeProvider">Source of the time.</param>
public sealed class TraceContexts<TKey>(TimeSpan lifetime, TimeProvider timeProvider)
    where TKey : notnull
{
    private const int MaxEntries = 4096;

    private readonly Lock _lock = new();
    private readonly Dictionary<TKey, Entry> _entries = [];
    private readonly Queue<(TKey Key, long At)> _order = new();

    /// <summary>Whether there is none: always the case without tracing.</summary>
    public bool IsEmpty => _entries.Count == 0;

    /// <summary>Remembers a context. An empty one removes what is known of the key.</summary>
    public void Set(TKey key, string? context)
    {
        if (string.IsNullOrEmpty(context) && IsEmpty)
            return;
        lock (_lock)
        {
            if (string.IsNullOrEmpty(context))
            {
                _entries.Remove(key);
                return;
            }

            var now = timeProvider.GetTimestamp();
            _entries[key] = new Entry(context, now);
            _order.Enqueue((key, now));
            while (_order.TryPeek(out var oldest) && (_order.Count > MaxEntries || timeProvider.GetElapsedTime(oldest.At, now) > lifetime))
            {
                _order.Dequeue();
                if (_entries.TryGetValue(oldest.Key, out var entry) && entry.At == oldest.At)
                    _entries.Remove(oldest.Key);
            }
        }
    }

    /// <summary>Returns the context of a key; empty if there is none.</summary>
    public string Find(TKey key)
    {
        if (IsEmpty)
            return "";
        lock (_lock)
            return _entries.TryGetValue(key, out var entry) && timeProvider.GetElapsedTime(entry.At) <= lifetime ? entry.Context : "";
    }

    private readonly record struct Entry(string Context, long At);
}
