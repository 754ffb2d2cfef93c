using Ipld;

namespace KuboRpc;

/// <summary>
/// Answers concurrent look-ups of direct pins with one listing. Kubo cannot report for several CIDs at once that they are not pinned, but
/// most repositories have few direct pins or none, so listing them costs no more than one look-up. Thread-safe.
/// </summary>
/// <remarks>
/// A look-up uses only a listing that is requested after it began, so its answer is as fresh as that of its own request. A Kubo that shuts
/// down ends a listing early without an error, so callers must not act on an answer before another request has succeeded.
/// </remarks>
/// <param name="list">Lists the direct pins.</param>
/// <param name="timeProvider">Clock.</param>
internal sealed class DirectPinLookups(Func<IAsyncEnumerable<KuboPin>> list, TimeProvider timeProvider)
{
    /// <summary>Maximum number of direct pins with which a listing is used.</summary>
    internal const int MaxPins = 32;

    /// <summary>Time for which look-ups go singly after a listing that was too long or has failed.</summary>
    internal static readonly TimeSpan Backoff = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private Task<HashSet<Multihash>?> _last = Task.FromResult<HashSet<Multihash>?>(null);
    private bool _isLastWaiting;
    private long? _uselessSince;
    private int _lookups;

    /// <summary>Looks a CID up.</summary>
    /// <param name="cid">The CID.</param>
    /// <param name="request">Asks for this CID alone. It is called unless a listing shows that the CID has no direct pin.</param>
    /// <param name="absent">The result for a CID without a direct pin.</param>
    /// <param name="cancellationToken">Cancels the wait for a listing.</param>
    public async Task<T> LookUpAsync<T>(Cid cid, Func<Task<T>> request, T absent, CancellationToken cancellationToken)
    {
        var isAlone = Interlocked.Increment(ref _lookups) == 1;
        try
        {
            var listed = isAlone || Join() is not { } listing ? null : await listing.WaitAsync(cancellationToken);
            return listed is null || listed.Contains(cid.Multihash) ? await request() : absent;
        }
        finally
        {
            Interlocked.Decrement(ref _lookups);
        }
    }

    private Task<HashSet<Multihash>?>? Join()
    {
        lock (_lock)
        {
            if (IsBackingOff())
                return null;
            if (!_isLastWaiting)
                (_isLastWaiting, _last) = (true, ListAfterAsync(_last));
            return _last;
        }
    }

    private bool IsBackingOff() => _uselessSince is { } since && timeProvider.GetElapsedTime(since) < Backoff;

    private async Task<HashSet<Multihash>?> ListAfterAsync(Task previous)
    {
        // The look-ups of the previous listing receive its error.
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            _isLastWaiting = false;
            if (IsBackingOff())
                return null;
        }

        if (await TryListAsync() is { } listed)
            return listed;
        lock (_lock)
            _uselessSince = timeProvider.GetTimestamp();
        return null;
    }

    /// <summary>Returns null if there are too many pins, and after any error, which the single requests then report.</summary>
    private async Task<HashSet<Multihash>?> TryListAsync()
    {
        try
        {
            var pins = await list().Take(MaxPins + 1).ToListAsync();
            return pins.Count <= MaxPins ? [.. pins.Select(static pin => pin.Cid.Multihash)] : null;
        }
        catch (KuboException)
        {
            return null;
        }
    }
}
