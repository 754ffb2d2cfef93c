using Cluster.Hosting.Sharing;

namespace Cluster.Connector.Reading;

/// <summary>
/// Limits the reads that all downloads together make at once. A hundred downloads that each kept some reads in flight would put a long
/// queue in front of every other call, in this process and in the IPFS daemon. They wait here instead, where the download that has lately
/// read the least goes first. No turn is held while a client receives. Thread-safe.
/// </summary>
/// <param name="capacity">The number of reads at once, each of one block or of a short batch of files.</param>
/// <param name="timeProvider">Measures how long each download has held its turns.</param>
public sealed class DownloadTurns(int capacity, TimeProvider timeProvider)
{
    private readonly Lock _lock = new();
    private readonly FairShare<Download> _share = new();
    private readonly long _started = timeProvider.GetTimestamp();

    private TimeSpan Now => timeProvider.GetElapsedTime(_started);

    /// <summary>Runs one read of a download in its turn.</summary>
    public async Task RunAsync(Download download, Func<Task> readAsync, CancellationToken cancellationToken)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            download.Waiting.Enqueue(turn);
            _share.SetWaiting(download, true, Now);
            Admit();
        }

        await using (cancellationToken.Register(() => turn.TrySetCanceled(cancellationToken)))
            await turn.Task;
        try
        {
            await readAsync();
        }
        finally
        {
            lock (_lock)
            {
                _share.Release(download, 1, Now);
                Admit();
            }
        }
    }

    private void Admit()
    {
        while (_share.Total < capacity && _share.TryPeek(out var next))
        {
            if (next.Waiting.Dequeue().TrySetResult())
                _share.Take(next, 1, Now);
            _share.SetWaiting(next, next.Waiting.Count > 0, Now);
        }
    }

    /// <summary>One download, which may ask for a few blocks at once.</summary>
    public sealed class Download
    {
        internal Queue<TaskCompletionSource> Waiting { get; } = new();
    }
}
