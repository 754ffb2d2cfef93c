namespace Cluster.Connector.Stalls;

/// <summary>
/// Remembers since when the IPFS daemon has failed to fetch what other peers have. The pins share this time. Otherwise each of them would
/// wait for a <c>pin_timeout</c> of its own, and in a long queue the tracker would end it before that. Thread-safe.
/// </summary>
internal sealed class SwarmOutage(TimeSpan pinTimeout, TimeProvider timeProvider)
{
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(10);

    // An IPFS daemon that works again but needs over a second for a block would otherwise never get the time to show it.
    private static readonly TimeSpan MaxAge = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private (long Since, long LastSeen, bool IsProven)? _outage;

    /// <summary>Whether the outage has lasted for <c>pin_timeout</c>, so that further pins need not wait.</summary>
    public bool IsEstablished
    {
        get
        {
            lock (_lock)
                return GetCurrent() is var (since, lastSeen, isProven) && (isProven || Between(since, lastSeen) >= pinTimeout);
        }
    }

    /// <summary>Notes that a fetch has stalled although another peer has its block.</summary>
    /// <param name="isProven">Whether the block had to come over the cluster's connection.</param>
    public void Observe(bool isProven)
    {
        lock (_lock)
        {
            var (now, current) = (timeProvider.GetTimestamp(), GetCurrent());
            _outage = (current?.Since ?? now, now, isProven || current?.IsProven == true);
        }
    }

    /// <summary>Notes that the IPFS daemon has completed such a fetch by itself.</summary>
    public void End()
    {
        lock (_lock)
            _outage = null;
    }

    private TimeSpan Between(long start, long end) => timeProvider.GetElapsedTime(start, end);

    private (long Since, long LastSeen, bool IsProven)? GetCurrent() =>
        _outage is var (since, lastSeen, _) && timeProvider.GetElapsedTime(lastSeen) < Ttl
        && timeProvider.GetElapsedTime(since) - MaxAge < pinTimeout ? _outage : null;
}
