using Cluster.Hosting.Workers;
using Ipld;

namespace Cluster.Gateway.Content.Caching;

/// <summary>
/// Lets concurrent misses of the cache share one read. A read belongs to no reader, so it goes on when the first one leaves. It ends a
/// minute after the last one has left. Readers of different roots share nothing, because the holders of one may fail while those of the
/// other work. Thread-safe.
/// </summary>
internal sealed class SharedReads<T>(TimeProvider timeProvider)
{
    private readonly Dictionary<(CacheKey Key, Cid Root), SharedRead> _running = [];
    private readonly Lock _lock = new();

    /// <summary>Returns the result of the running read, or starts one. A read must limit each of its own waits.</summary>
    public async Task<T> RunAsync(CacheKey key, Download download, Func<CancellationToken, Task<T>> readAsync)
    {
        download.BeginReading();
        var id = (key, download.Root);
        Task<Task<T>>? start = null;
        SharedRead? read;
        lock (_lock)
        {
            if (!_running.TryGetValue(id, out read))
            {
                var abandoned = new Deadline(Timeout.InfiniteTimeSpan, timeProvider, CancellationToken.None);
                start = new(() => ReadAsync(id, readAsync, abandoned));
                _running[id] = read = new(start.Unwrap(), abandoned);
            }

            read.Readers++;
            read.Abandoned.Suspend();
        }

        // The request to the holder is sent from this thread, because waking another one would delay it.
        start?.RunSynchronously(TaskScheduler.Default);
        try
        {
            return await read.Result.WaitAsync(download.Context.Aborted);
        }
        finally
        {
            lock (_lock)
            {
                if (--read.Readers == 0 && _running.GetValueOrDefault(id) == read)
                    read.Abandoned.Restart(TimeSpan.FromMinutes(1));
            }
        }
    }

    private async Task<T> ReadAsync((CacheKey Key, Cid Root) key, Func<CancellationToken, Task<T>> readAsync, Deadline abandoned)
    {
        try
        {
            return await readAsync(abandoned.Token);
        }
        catch (OperationCanceledException) when (abandoned.HasExpired)
        {
            throw new ContentException(503, $"the holders of {key.Key.Cid} deliver it too slowly: try again later");
        }
        finally
        {
            lock (_lock)
                _running.Remove(key);
            abandoned.Dispose();
        }
    }

    private sealed class SharedRead(Task<T> result, Deadline abandoned)
    {
        public Task<T> Result => result;

        public Deadline Abandoned => abandoned;

        public int Readers { get; set; }
    }
}
