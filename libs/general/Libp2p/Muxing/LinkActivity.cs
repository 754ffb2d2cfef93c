using Libp2p.Transport;

namespace Libp2p.Muxing;

/// <summary>
/// Records when a connection last showed life. On a slow link a whole frame can take long to arrive, and a ping can wait long behind data,
/// so during a silence this also reads the counters of the transport. Thread-safe.
/// </summary>
internal sealed class LinkActivity(Func<LinkCounters?>? readCounters, TimeProvider timeProvider)
{
    // The kernel of a frozen process still acknowledges pings and heartbeats, so deliveries count only while more than those is waiting.
    private const int MinBacklog = 4096;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private long _read = timeProvider.GetTimestamp();
    private long _moved = long.MinValue;
    private long _delivered = long.MinValue;
    private long _sampled;
    private LinkCounters? _sample;

    /// <summary>The timestamp of the last sign of life.</summary>
    public long LastHeard => Math.Max(Volatile.Read(ref _read), Volatile.Read(ref _moved));

    /// <summary>The timestamp at which a sample last showed that a backlog was being delivered.</summary>
    public long LastDelivered => Volatile.Read(ref _delivered);

    /// <summary>Records that the session has read bytes.</summary>
    public void MarkRead() => Volatile.Write(ref _read, timeProvider.GetTimestamp());

    /// <summary>Compares the counters of the transport with their previous sample. It costs a system call.</summary>
    public void Sample()
    {
        lock (_lock)
        {
            if (readCounters is null || (_sample is not null && timeProvider.GetElapsedTime(_sampled) < SampleInterval))
                return;
            var (before, wasReadSince) = (_sample, Volatile.Read(ref _read) >= _sampled);
            (_sample, _sampled) = (readCounters(), timeProvider.GetTimestamp());
            if (before is not { } old || _sample is not { } now)
                return;
            if (now.Delivered != old.Delivered && Math.Min(now.Backlog, old.Backlog) >= MinBacklog)
                _moved = _delivered = _sampled;
            else if (now.Received != old.Received && !wasReadSince)
                _moved = _sampled;
        }
    }
}
