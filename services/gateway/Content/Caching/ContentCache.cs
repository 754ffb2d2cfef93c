using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace Cluster.Gateway.Content.Caching;

/// <summary>
/// Keeps what has been derived from hashed blocks, within a number of bytes that also covers running reads and slow readers. New entries
/// are on probation and are evicted first unless they are used again, so that a crawler does not push out the popular pages. A hit takes no
/// lock. Thread-safe.
/// </summary>
internal sealed class ContentCache : IDisposable
{
    /// <summary>The time without use after which an entry is removed.</summary>
    public static readonly TimeSpan IdleTtl = TimeSpan.FromMinutes(10);

    private const int SweepsPerTtl = 10;

    // An entry, its key, its CID and its places in the dictionary and in a queue.
    private const int EntryBytes = 320;

    private readonly ConcurrentDictionary<CacheKey, Entry> _entries = new();
    private readonly Queue<Entry> _probation = [];
    private readonly Queue<Entry> _proven = [];
    private readonly Lock _lock = new();
    private readonly long _capacity;
    private readonly EvictedArrays _evicted;
    private readonly ITimer _sweeps;
    private long _usedBytes;
    private long _leasedBytes;
    private long _probationBytes;

    public ContentCache(long capacity, TimeProvider timeProvider)
    {
        _capacity = capacity;
        _evicted = new(capacity, EvictedArrays.CollectInBackground);

        // The timer would otherwise keep the state of the request that has created the cache.
        using (ExecutionContext.SuppressFlow())
            _sweeps = timeProvider.CreateTimer(_ => Sweep(), null, IdleTtl / SweepsPerTtl, IdleTtl / SweepsPerTtl);
    }

    /// <summary>The bytes of the entries and of the reservations.</summary>
    public long UsedBytes => Volatile.Read(ref _usedBytes);

    // Slow readers must leave room for the directories that every request needs.
    private long MaxLeasedBytes => _capacity / 4 * 3;

    public bool TryGet<T>(CacheKey key, [MaybeNullWhen(false)] out T value)
    {
        if (!_entries.TryGetValue(key, out var entry))
        {
            value = default;
            return false;
        }

        // An entry that many cores read is written only when that changes something.
        if (!entry.WasUsed || entry.IdleSweeps > 0)
        {
            entry.WasUsed = true;
            entry.IdleSweeps = 0;
        }

        value = (T)entry.Value!;
        return true;
    }

    /// <summary>Stores a value, unless its key has one already or there is no room.</summary>
    public void Add(CacheKey key, object? value, long bytes)
    {
        var entry = new Entry(key, value, bytes + EntryBytes + (2 * key.Detail.Length));
        lock (_lock)
        {
            if (entry.Bytes > _capacity / 4 || _entries.ContainsKey(key))
                return;
            MakeRoom(entry.Bytes);
            _entries[key] = entry;
            _probation.Enqueue(entry);
            _usedBytes += entry.Bytes;
            _probationBytes += entry.Bytes;
        }
    }

    /// <summary>Counts bytes that are being read. Returns null if there is no room.</summary>
    public IDisposable? TryReserve(long bytes)
    {
        lock (_lock)
        {
            if (_leasedBytes + bytes > MaxLeasedBytes)
                return null;
            MakeRoom(bytes);
            _usedBytes += bytes;
            _leasedBytes += bytes;
            return new Lease(this, null, bytes);
        }
    }

    /// <summary>Keeps an entry while it is sent, or reserves its bytes if it is not stored. Returns null without room.</summary>
    public IDisposable? TryLease(CacheKey key, long bytes)
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue(key, out var entry))
                return TryReserve(bytes);
            if (entry.Leases == 0 && _leasedBytes + entry.Bytes > MaxLeasedBytes)
                return null;
            _leasedBytes += entry.Leases++ == 0 ? entry.Bytes : 0;
            return new Lease(this, entry, entry.Bytes);
        }
    }

    public void Dispose() => _sweeps.Dispose();

    /// <summary>Evicts entries. It ends because the leased bytes and the wanted ones never exceed the capacity together.</summary>
    private void MakeRoom(long bytes)
    {
        // Hits take no lock, so they could keep giving every entry another chance.
        for (var chances = _probation.Count + _proven.Count; _usedBytes + bytes > _capacity; chances--)
        {
            var isOnProbation = _probation.Count > 0 && (_probationBytes > _capacity / 10 || _proven.Count == 0 || chances <= 0);
            var entry = (isOnProbation ? _probation : _proven).Dequeue();
            _probationBytes -= isOnProbation ? entry.Bytes : 0;
            if (entry.Leases > 0 || (entry.WasUsed && chances > 0))
            {
                entry.WasUsed = false;
                _proven.Enqueue(entry);
            }
            else
            {
                Remove(entry);
            }
        }
    }

    private void Remove(Entry entry)
    {
        _entries.TryRemove(entry.Key, out _);
        _usedBytes -= entry.Bytes;
        _evicted.Add(entry.Bytes);
    }

    private void Sweep()
    {
        lock (_lock)
        {
            _probationBytes -= Sweep(_probation);
            Sweep(_proven);
            if (_probation.Count + _proven.Count == 0)
                _entries.Clear();
        }
    }

    /// <summary>Removes the idle entries of a queue, and returns their bytes.</summary>
    private long Sweep(Queue<Entry> queue)
    {
        var before = _usedBytes;
        for (var left = queue.Count; left > 0; left--)
        {
            var entry = queue.Dequeue();
            if (++entry.IdleSweeps >= SweepsPerTtl && entry.Leases == 0)
                Remove(entry);
            else
                queue.Enqueue(entry);
        }

        queue.TrimExcess();
        return before - _usedBytes;
    }

    private void Release(Entry? entry, long bytes)
    {
        lock (_lock)
        {
            _usedBytes -= entry is null ? bytes : 0;
            _leasedBytes -= entry is null || --entry.Leases == 0 ? bytes : 0;
        }
    }

    private sealed class Entry(CacheKey key, object? value, long bytes)
    {
        public CacheKey Key => key;

        public object? Value => value;

        public long Bytes => bytes;

        public bool WasUsed { get; set; }

        public int IdleSweeps { get; set; }

        public int Leases { get; set; }
    }

    private sealed class Lease(ContentCache cache, Entry? entry, long bytes) : IDisposable
    {
        private int _isReleased;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isReleased, 1) == 0)
                cache.Release(entry, bytes);
        }
    }
}
