namespace Libp2p.Kademlia;

/// <summary>
/// Peers in buckets by distance, k in each. Does no I/O; not thread-safe. Responsive peers stay: a new peer replaces only one of a full
/// bucket that has not responded for long, because old contacts are the likely ones to stay online (Kademlia, section 2.2).
/// </summary>
public sealed class RoutingTable(PeerId self, int bucketSize, TimeSpan usefulFor)
{
    private readonly KademliaKey _own = KademliaKey.Of(self);
    private readonly List<Entry>[] _buckets = new List<Entry>[257];

    private sealed record Entry(PeerId Peer, KademliaKey Key)
    {
        public DateTimeOffset LastUsefulAt { get; set; }
    }

    /// <summary>Peers in it.</summary>
    public int Count { get; private set; }

    /// <summary>All peers.</summary>
    public IEnumerable<PeerId> Peers => _buckets.Where(bucket => bucket is not null).SelectMany(bucket => bucket).Select(entry => entry.Peer);

    /// <summary>Adds a peer that responded to a query, or renews it.</summary>
    /// <returns>Whether the peer is in the table.</returns>
    public bool Add(PeerId peer, DateTimeOffset now)
    {
        if (peer == self) return false;
        var key = KademliaKey.Of(peer);
        var bucket = _buckets[_own.CommonPrefix(key)] ??= [];
        int at = bucket.FindIndex(entry => entry.Peer == peer);
        if (at >= 0)
        {
            bucket[at].LastUsefulAt = now;
            return true;
        }
        if (bucket.Count >= bucketSize)
        {
            var oldest = bucket.MinBy(entry => entry.LastUsefulAt)!;
            if (now - oldest.LastUsefulAt < usefulFor) return false;
            bucket.Remove(oldest);
            Count--;
        }
        bucket.Add(new Entry(peer, key) { LastUsefulAt = now });
        Count++;
        return true;
    }

    /// <summary>Removes a peer that does not respond.</summary>
    public void Remove(PeerId peer)
    {
        if (_buckets[_own.CommonPrefix(KademliaKey.Of(peer))] is { } bucket) Count -= bucket.RemoveAll(entry => entry.Peer == peer);
    }

    /// <summary>Whether a peer is in it.</summary>
    public bool Contains(PeerId peer) => _buckets[_own.CommonPrefix(KademliaKey.Of(peer))]?.Exists(entry => entry.Peer == peer) ?? false;

    /// <summary>The peers nearest to a place, nearest first.</summary>
    public IReadOnlyList<PeerId> Nearest(KademliaKey target, int count)
    {
        var all = new List<Entry>(Count);
        foreach (var bucket in _buckets)
        {
            if (bucket is not null) all.AddRange(bucket);
        }
        all.Sort((a, b) => target.CompareDistance(a.Key, b.Key));
        return [.. all.Take(count).Select(entry => entry.Peer)];
    }
}
