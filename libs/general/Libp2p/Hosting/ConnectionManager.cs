using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Libp2p.Hosting;

/// <summary>Keeps the number of connections between a low and a high mark. Protected and new connections are not closed.</summary>
internal sealed class ConnectionManager(ConnectionTrimOptions options, ConnectionPool pool, TimeProvider timeProvider, HostLog log)
{
    private readonly ConcurrentDictionary<PeerId, ImmutableHashSet<string>> _protections = new();
    private readonly ConcurrentDictionary<PeerId, ImmutableDictionary<string, int>> _tags = new();

    public void Protect(PeerId peer, string tag) => _protections.AddOrUpdate(peer, [tag], (_, set) => set.Add(tag));

    /// <summary>Removes a protection; returns whether another one remains.</summary>
    public bool Unprotect(PeerId peer, string tag)
    {
        var left = _protections.AddOrUpdate(peer, [], (_, set) => set.Remove(tag));
        if (left.IsEmpty) _protections.TryRemove(new KeyValuePair<PeerId, ImmutableHashSet<string>>(peer, left));
        return !left.IsEmpty;
    }

    public bool IsProtected(PeerId peer) => _protections.TryGetValue(peer, out var set) && !set.IsEmpty;

    public void Tag(PeerId peer, string tag, int value) =>
        _tags.AddOrUpdate(peer, ImmutableDictionary<string, int>.Empty.Add(tag, value), (_, map) => map.SetItem(tag, value));

    public void Untag(PeerId peer, string tag)
    {
        var left = _tags.AddOrUpdate(peer, ImmutableDictionary<string, int>.Empty, (_, map) => map.Remove(tag));
        if (left.IsEmpty) _tags.TryRemove(new KeyValuePair<PeerId, ImmutableDictionary<string, int>>(peer, left));
    }

    private int Value(PeerId peer) => _tags.TryGetValue(peer, out var map) ? map.Values.Sum() : 0;

    /// <summary>Connections to close now: the least valued, then those without streams, then the oldest.</summary>
    public IReadOnlyList<PeerConnection> Surplus()
    {
        if (pool.Count <= options.HighWater) return [];
        var young = timeProvider.GetUtcNow() - options.Grace;
        var candidates = pool.All.Where(c => c.Opened <= young && !IsProtected(c.RemotePeer))
            .OrderBy(c => Value(c.RemotePeer)).ThenBy(c => c.StreamCount).ThenBy(c => c.Opened);
        return [.. candidates.Take(pool.Count - options.LowWater)];
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(options.Interval, timeProvider);
        while (await timer.WaitForNextTickAsync(stopping))
        {
            var surplus = Surplus();
            if (surplus.Count == 0) continue;
            log.Trimming(surplus.Count);
            await Task.WhenAll(surplus.Select(c => c.CloseAsync()));
        }
    }
}
