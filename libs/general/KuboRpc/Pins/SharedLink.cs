using KuboRpc.Http;

namespace KuboRpc;

/// <summary>
/// Gives fetches more time while they share a full link. The IPFS daemon reports only whole blocks, so a fetch that waits for its turn
/// looks like one whose content no node has. When another fetch receives blocks after a long wait, the timeouts of all begin again.
/// Thread-safe.
/// </summary>
internal sealed class SharedLink(TimeSpan pinTimeout, GarbageCollectionGate timeouts, TimeProvider timeProvider)
{
    /// <summary>Content that no node has must still be reported, even if the link is always full.</summary>
    private const int MaxTimeouts = 5;

    private static readonly TimeSpan MinLongWait = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<RequestTimeout, long> _progressAt = [];

    public void Add(RequestTimeout fetch)
    {
        lock (_lock)
            _progressAt[fetch] = timeProvider.GetTimestamp();
    }

    /// <summary>Notes that a fetch has received blocks.</summary>
    public void OnArrival(RequestTimeout fetch)
    {
        lock (_lock)
        {
            var hasWaited = timeProvider.GetElapsedTime(_progressAt[fetch]) >= MinLongWait;
            _progressAt[fetch] = timeProvider.GetTimestamp();
            if (!hasWaited)
                return;
            foreach (var (other, progressAt) in _progressAt)
            {
                if (timeProvider.GetElapsedTime(progressAt) / (MaxTimeouts - 1) <= pinTimeout)
                    timeouts.Restart(other);
            }
        }
    }

    /// <summary>Call before the timeout is disposed.</summary>
    public void Remove(RequestTimeout fetch)
    {
        lock (_lock)
            _progressAt.Remove(fetch);
    }
}
