using KuboRpc;

namespace Cluster.Connector.BlockStores;

/// <summary>
/// Reads files in batches, because handing a small file to another thread costs more than reading it from the page cache. While reads are
/// slow, as those of large files or of a cold disk are, several threads share a batch. Thread-safe.
/// </summary>
/// <param name="maxThreads">The threads of all batches together.</param>
/// <param name="maxWidth">The threads of one batch.</param>
/// <param name="timeProvider">Measures the reads.</param>
internal sealed class FileBatches(int maxThreads, int maxWidth, TimeProvider timeProvider)
{
    private static readonly TimeSpan MinSlowRead = TimeSpan.FromMicroseconds(250);

    /// <summary>No further read begins after this time, so that a slow disk holds up no other batch and no sign of life for long.</summary>
    private static readonly TimeSpan MaxBatchTime = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan DiskTimeout = TimeSpan.FromMinutes(5);

    private readonly DiskThreads _threads = new(maxThreads);
    private volatile bool _isSlow = true;

    /// <summary>Reads the first of some files, at least one, and returns their number.</summary>
    /// <param name="count">The number of files.</param>
    /// <param name="maxBytes">No further read begins after this many bytes.</param>
    /// <param name="read">Reads the file with an index. It returns the bytes, or null to end the batch.</param>
    /// <param name="cancellationToken">Ends the wait. A read may still be running then.</param>
    /// <exception cref="KuboTimeoutException">The disk does not answer.</exception>
    public async Task<int> RunAsync(int count, int maxBytes, Func<int, int?> read, CancellationToken cancellationToken)
    {
        var taken = 0;
        var bytes = 0L;
        var workers = new Task[_isSlow ? Math.Min(count, maxWidth) : 1];
        for (var worker = 0; worker < workers.Length; worker++)
            workers[worker] = _threads.RunAsync(Work, cancellationToken);
        try
        {
            await Task.WhenAll(workers).WaitAsync(DiskTimeout, timeProvider, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new KuboTimeoutException($"the disk of the IPFS daemon has not delivered a block for {DiskTimeout.TotalMinutes} minutes");
        }

        return Math.Min(taken, count);

        void Work()
        {
            var began = timeProvider.GetTimestamp();
            var reads = 0;
            while (Volatile.Read(ref bytes) < maxBytes && Interlocked.Increment(ref taken) is var number && number <= count)
            {
                var size = read(number - 1);
                var elapsed = timeProvider.GetElapsedTime(began);
                var goesOn = elapsed < MaxBatchTime && !cancellationToken.IsCancellationRequested;
                Interlocked.Add(ref bytes, goesOn ? size ?? maxBytes : maxBytes);
                _isSlow = elapsed >= MinSlowRead * ++reads;
            }
        }
    }
}
