namespace Libp2p.Kademlia;

/// <summary>Providers and records stored for other peers. Not thread-safe; bounded, the oldest entry is removed first.</summary>
internal sealed class KademliaStore(KademliaOptions options)
{
    private readonly Dictionary<ByteKey, Dictionary<PeerId, DateTimeOffset>> _providers = [];
    private readonly Queue<(ByteKey Key, PeerId Peer, DateTimeOffset At)> _providerOrder = new();
    private readonly Dictionary<ByteKey, (KademliaRecord Record, DateTimeOffset At)> _records = [];
    private readonly Queue<(ByteKey Key, DateTimeOffset At)> _recordOrder = new();

    /// <summary>Bytes as a key of a dictionary.</summary>
    private readonly struct ByteKey(byte[] bytes) : IEquatable<ByteKey>
    {
        private readonly byte[] _bytes = bytes;

        public bool Equals(ByteKey other) => _bytes.AsSpan().SequenceEqual(other._bytes);

        public override bool Equals(object? obj) => obj is ByteKey other && Equals(other);

        public override int GetHashCode()
        {
            var hash = new HashCode();
            hash.AddBytes(_bytes);
            return hash.ToHashCode();
        }
    }

    public void AddProvider(ReadOnlySpan<byte> key, PeerId peer, DateTimeOffset now)
    {
        Expire(now);
        var name = new ByteKey(key.ToArray());
        if (!_providers.TryGetValue(name, out var known)) _providers.Add(name, known = []);
        known[peer] = now;
        _providerOrder.Enqueue((name, peer, now));
    }

    public IReadOnlyList<PeerId> Providers(ReadOnlySpan<byte> key, DateTimeOffset now)
    {
        Expire(now);
        return _providers.TryGetValue(new ByteKey(key.ToArray()), out var known) ? [.. known.Keys] : [];
    }

    public KademliaRecord? Record(ReadOnlySpan<byte> key, DateTimeOffset now)
    {
        Expire(now);
        return _records.TryGetValue(new ByteKey(key.ToArray()), out var kept) ? kept.Record : null;
    }

    public void Put(KademliaRecord record, DateTimeOffset now)
    {
        Expire(now);
        var name = new ByteKey(record.Key.ToArray());
        _records[name] = (record, now);
        _recordOrder.Enqueue((name, now));
    }

    private void Expire(DateTimeOffset now)
    {
        while (_providerOrder.TryPeek(out var oldest) && (now - oldest.At > options.ProviderTtl || _providerOrder.Count > options.StoreLimit))
        {
            _providerOrder.Dequeue();
            // A later announcement has renewed the entry.
            if (!_providers.TryGetValue(oldest.Key, out var known) || !known.TryGetValue(oldest.Peer, out var at) || at != oldest.At) continue;
            known.Remove(oldest.Peer);
            if (known.Count == 0) _providers.Remove(oldest.Key);
        }
        while (_recordOrder.TryPeek(out var old) && (now - old.At > options.RecordTtl || _recordOrder.Count > options.StoreLimit))
        {
            _recordOrder.Dequeue();
            if (_records.TryGetValue(old.Key, out var kept) && kept.At == old.At) _records.Remove(old.Key);
        }
    }
}
