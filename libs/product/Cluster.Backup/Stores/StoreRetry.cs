using Retries;

namespace Cluster.Backup;

/// <summary>A request to a store has failed for a reason that may pass.</summary>
internal sealed class TransientStoreException(string message, Exception? cause = null) : IOException(message, cause);

/// <summary>Repeats the requests to a store that is in trouble, and tells the user about the wait. Thread-safe.</summary>
internal sealed class StoreRetry(TimeProvider timeProvider, Action<string> warn)
{
    /// <summary>A writer could not use a longer wait, because it has lost its lock by then.</summary>
    public static readonly TimeSpan Timeout = LockedStore.StopAfter;

    private static readonly Backoff Delays = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10));
    private static readonly TimeSpan NoteInterval = TimeSpan.FromSeconds(30);

    public TimeProvider Time => timeProvider;

    public async Task<T> RunAsync<T>(Func<Task<T>> request, CancellationToken cancellationToken)
    {
        long? firstFailure = null;
        var nextNote = TimeSpan.Zero;
        for (var delay = Delays.First; ; delay = Delays.Next(delay))
        {
            try
            {
                return await request();
            }
            catch (TransientStoreException error)
            {
                var waited = timeProvider.GetElapsedTime(firstFailure ??= timeProvider.GetTimestamp());
                if (waited >= Timeout)
                    throw;
                if (waited >= nextNote)
                {
                    warn($"{error.Message.TrimEnd('.')}. Trying again for up to {(int)Math.Ceiling((Timeout - waited).TotalSeconds)} s.");
                    nextNote = waited + NoteInterval;
                }

                await Task.Delay(delay, timeProvider, cancellationToken);
            }
        }
    }
}
