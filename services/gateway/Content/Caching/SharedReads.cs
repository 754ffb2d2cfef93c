using Cluster.Hosting.Workers;
using Ipld;

namespace Cluster.Gateway.Content.Caching;

/// <summary>
/// Lets concurrent misses of the cache share one read. A read belongs to no reader, so it goes on when the first one leaves. Readers of
/// different roots share nothing, because the holders of one may fail while those of the other work. Thread-safe.
/// </summary>
internal sealed class SharedReads<T>(TimeProvider timeProvider)
{
    private readonly Dictionary<(CacheKey Key, Cid Root), Task<T>> _running = [];
    private readonly Lock _lock = new();

    /// <exception cref="ContentException">The read took more than a minute.</exception>
    public Task<T> RunAsync(CacheKey key, Download download, Func<CancellationToken, Task<T>> readAsync)
    {
        download.BeginReading();
        Task<Task<T>>? start = null;
        Task<T>? read;
        lock (_lock)
        {
            if (!_running.TryGetValue((key, download.Root), out read))
            {
                start = new(() => ReadAsync((key, download.Root), readAsync));
                _running[(key, download.Root)] = read = start.Unwrap();
            }
        }

        // The request to the holder is sent from this thread, because waking another one would delay it.
        start?.RunSynchronously(TaskScheduler.Default);
        return read.WaitAsync(download.Context.Aborted);
    }

    private async Task<T> ReadAsync((CacheKey Key, Cid Root) key, Func<CancellationToken, Task<T>> readAsync)
    {
        using var deadline = new Deadline(TimeSpan.FromMinutes(1), timeProvider, CancellationToken.None);
        try
        {
            return await readAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            throw new ContentException(503, $"the holders of {key.Key.Cid} deliver it too slowly: try again later");
        }
        finally
        {
            lock (_lock)
                _running.Remove(key);
        }
    }
}
