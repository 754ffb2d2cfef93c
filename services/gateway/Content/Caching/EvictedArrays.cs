namespace Cluster.Gateway.Content.Caching;

/// <summary>
/// Asks for a full garbage collection when the cache has evicted many large entries. Only a full collection frees a large array, and the
/// runtime by itself lets a crawl pile up more than twice the size of the cache before it starts one. Not thread-safe.
/// </summary>
/// <param name="capacity">The size of the cache.</param>
/// <param name="collect">Starts a collection, without waiting for it.</param>
internal sealed class EvictedArrays(long capacity, Action collect)
{
    /// <summary>The size from which .NET puts an array on the large object heap.</summary>
    private const int LargeBytes = 85_000;

    /// <summary>Keeps a small cache from causing a collection every few requests.</summary>
    private const int MinBytes = 16 << 20;

    private long _bytes;

    public static void CollectInBackground() => ThreadPool.UnsafeQueueUserWorkItem(static _ => GC.Collect(), null);

    public void Add(long bytes)
    {
        if (bytes < LargeBytes)
            return;
        _bytes += bytes;
        if (_bytes < Math.Max(MinBytes, capacity / 3))
            return;
        _bytes = 0;
        collect();
    }
}
