namespace Cluster.Hosting.Lifetime;

/// <summary>Decides when a process returns its unused memory, from what it has allocated. No I/O, and not thread-safe.</summary>
internal sealed class TrimSchedule
{
    /// <summary>Time between two calls of <see cref="IsDue"/>.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Number of intervals between two trims of a process that stays idle. In a large cluster, the metrics of the other peers alone
    /// allocate a megabyte every few intervals, and a trim for each would be an eighth of the peer's processor time.
    /// </summary>
    private const int IdleIntervals = 12;

    /// <summary>Allocated since the last trim; less, or less than an eighth of the heap, is not worth the work.</summary>
    private const long MinAllocatedBytes = 512 << 10;

    /// <summary>A process that allocates this much within an interval is busy.</summary>
    private const long BusyBytes = 1 << 20;

    private long _allocatedBefore;
    private long _allocatedAtTrim;
    private int _intervalsToWait;

    /// <summary>Ends an interval, and returns whether to trim now.</summary>
    /// <param name="allocatedBytes">All that the process has allocated since its start.</param>
    /// <param name="heapBytes">The current size of its heap.</param>
    public bool IsDue(long allocatedBytes, long heapBytes)
    {
        var isBusy = allocatedBytes - _allocatedBefore >= BusyBytes;
        _allocatedBefore = allocatedBytes;
        _intervalsToWait = isBusy ? 0 : Math.Max(0, _intervalsToWait - 1);
        if (isBusy || _intervalsToWait > 0 || allocatedBytes - _allocatedAtTrim <= Math.Max(MinAllocatedBytes, heapBytes / 8))
            return false;
        _allocatedAtTrim = allocatedBytes;
        _intervalsToWait = IdleIntervals;
        return true;
    }
}
