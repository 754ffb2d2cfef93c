using System.Buffers.Binary;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Reconciliation;

/// <summary>
/// The IPFS daemon's pins as a sorted set of 64-bit hashes of CID and type, eight bytes per pin. When it is full, the set keeps the lower half of its range of
/// hashes (repeatedly), and the rest needs another listing: memory is bounded for any number of pins. Two of a billion pins collide with a probability of 10^-10
/// each; a collision hides a missing pin until the next comparison, whose hashes have another seed.
/// </summary>
internal sealed class PinHashSet
{
    private readonly ulong _seed;
    private readonly int _capacity;
    private ulong[] _hashes = new ulong[1024];
    private bool _sorted;

    /// <param name="capacity">Pins at most.</param>
    /// <param name="from">Lowest hash of interest.</param>
    /// <param name="seed">The same for all parts of one comparison; null chooses one.</param>
    public PinHashSet(int capacity, ulong from = 0, ulong? seed = null)
    {
        _capacity = capacity;
        From = from;
        // The seed need not be secret, and a cryptographic generator would load OpenSSL into a tracker without pins.
        _seed = seed ?? (ulong)Random.Shared.NextInt64();
    }

    /// <summary>Lowest hash that the set covers.</summary>
    public ulong From { get; }

    /// <summary>Highest hash that the set covers.</summary>
    public ulong To { get; private set; } = ulong.MaxValue;

    public ulong Seed => _seed;

    /// <summary>Pins in the set.</summary>
    public int Count { get; private set; }

    public void Add(ReadOnlySpan<byte> cid, IpfsPinStatus kind)
    {
        var hash = Hash(cid, kind);
        if (hash < From || hash > To)
            return;
        if (Count == _capacity)
        {
            Narrow();
            if (hash > To)
                return;
        }

        if (Count == _hashes.Length)
            Array.Resize(ref _hashes, Math.Min(_capacity, Count * 2));
        _hashes[Count++] = hash;
        _sorted = false;
    }

    /// <summary>Whether the IPFS daemon has this pin; null if the set does not cover it.</summary>
    public bool? Has(Cid cid, IpfsPinStatus kind) => Has(cid.Bytes, kind);

    /// <summary>Returns whether the IPFS daemon has a pin of at least this depth; null if the set does not cover it.</summary>
    public bool? Satisfies(Cid cid, int maxDepth)
    {
        var recursive = Has(cid, IpfsPinStatus.Recursive);
        if (recursive == true || maxDepth != 0)
            return recursive;
        var direct = Has(cid, IpfsPinStatus.Direct);
        return direct == true || recursive is not null ? direct : null;
    }

    /// <inheritdoc cref="Has(Cid, IpfsPinStatus)"/>
    public bool? Has(ReadOnlySpan<byte> cid, IpfsPinStatus kind)
    {
        var hash = Hash(cid, kind);
        if (hash < From || hash > To)
            return null;
        if (!_sorted)
        {
            Array.Sort(_hashes, 0, Count);
            _sorted = true;
        }

        return Array.BinarySearch(_hashes, 0, Count, hash) >= 0;
    }

    private void Narrow()
    {
        while (Count == _capacity)
        {
            To = From + (To - From) / 2;
            var kept = 0;
            for (var i = 0; i < Count; i++)
            {
                if (_hashes[i] <= To)
                    _hashes[kept++] = _hashes[i];
            }

            Count = kept;
        }
    }

    private ulong Hash(ReadOnlySpan<byte> cid, IpfsPinStatus kind)
    {
        var hash = Mix(_seed ^ (ulong)kind, (ulong)cid.Length);
        for (; cid.Length >= 8; cid = cid[8..])
            hash = Mix(hash, BinaryPrimitives.ReadUInt64LittleEndian(cid));
        Span<byte> rest = stackalloc byte[8];
        rest.Clear();
        cid.CopyTo(rest);
        return Mix(hash, BinaryPrimitives.ReadUInt64LittleEndian(rest));
    }

    private static ulong Mix(ulong hash, ulong word)
    {
        var high = Math.BigMul(hash ^ word ^ 0x9E3779B97F4A7C15, 0xD6E8FEB86659FD93, out var low);
        hash = high ^ low;
        hash ^= hash >> 32;
        return hash * 0x9FB21C651E98DF25 ^ word;
    }
}
