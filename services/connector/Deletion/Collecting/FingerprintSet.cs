using System.IO.Hashing;
using Ipld;

namespace Cluster.Connector.Deletion;

/// <summary>
/// A set of hashes that takes under five bytes for each. It never denies a hash that was added. Among twenty million, it wrongly reports
/// one in 14 million others, and each seed chooses different ones. Not thread-safe.
/// </summary>
internal sealed class FingerprintSet(long seed)
{
    private const int BucketBits = 16;
    private const int LookupsPerCheck = 1 << 17;
    private const int MinTrimmedCount = 2 << 20;
    private const long MaxHeapGrowth = 4 << 20;

    /// <summary>Sorted fingerprints. Many arrays grow by small steps, whereas one table needs three times its size to double.</summary>
    private readonly uint[]?[] _buckets = new uint[]?[1 << BucketBits];

    private readonly int[] _counts = new int[1 << BucketBits];

    private long _lookups;
    private long _trimmedHeap;

    public long Count { get; private set; }

    /// <summary>Adds a hash. If it returns true, the hash is certainly new.</summary>
    public bool Add(Multihash hash)
    {
        var (bucket, fingerprint, index) = Find(hash);
        if (index >= 0)
            return false;
        ref var items = ref _buckets[bucket];
        var count = _counts[bucket]++;
        if (items is null || items.Length == count)
            Array.Resize(ref items, count + 4 + (count / 16));
        Array.Copy(items, ~index, items, ~index + 1, count - ~index);
        items[~index] = fingerprint;
        Count++;
        return true;
    }

    /// <summary>Returns false only if the hash was never added.</summary>
    public bool MayContain(Multihash hash) => Find(hash).Index >= 0;

    /// <summary>
    /// The runtime lets old garbage, such as outgrown arrays, pile up in proportion to the live data. Beside a large set that would more
    /// than double the memory of the process.
    /// </summary>
    private void TrimHeap()
    {
        if (GC.GetTotalMemory(forceFullCollection: false) < _trimmedHeap + MaxHeapGrowth)
            return;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        _trimmedHeap = GC.GetTotalMemory(forceFullCollection: false);
    }

    private (int Bucket, uint Fingerprint, int Index) Find(Multihash hash)
    {
        if (++_lookups % LookupsPerCheck == 0 && Count >= MinTrimmedCount)
            TrimHeap();
        var bits = XxHash3.HashToUInt64(hash.Bytes, seed);
        var bucket = (int)(bits >> (64 - BucketBits));
        var fingerprint = (uint)bits;
        return (bucket, fingerprint, _buckets[bucket].AsSpan(0, _counts[bucket]).BinarySearch(fingerprint));
    }
}
