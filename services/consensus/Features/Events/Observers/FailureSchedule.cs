namespace Cluster.Consensus.Events;

/// <summary>
/// Decides when to look for failed pins while no client reads the events about copies. A pin fails only after it has changed and while a
/// peer works on it, so an idle cluster is asked nothing. Does no I/O. Not thread-safe.
/// </summary>
internal sealed class FailureSchedule(Func<int> countPeers, TimeProvider timeProvider)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    /// <summary>Every peer asks all others in a look, so the interval grows with the cluster, and the messages of a peer do not.</summary>
    private static readonly TimeSpan IntervalPerPeer = TimeSpan.FromSeconds(1);

    /// <summary>A change may take this long to reach the queue of its holder.</summary>
    private static readonly TimeSpan ArrivalTimeout = TimeSpan.FromSeconds(30);

    private TimeSpan _changedAt;
    private TimeSpan? _dueAt;

    /// <summary>The last change of the pinset that was noted.</summary>
    public ulong Sequence { get; private set; }

    /// <summary>The time until the next look; null if only a further change calls for one.</summary>
    public TimeSpan? Delay => _dueAt - Now;

    /// <summary>Whether it is time to look. A timer drops fractions of a millisecond, so waiting for those would never end.</summary>
    public bool IsDue => Delay < TimeSpan.FromMilliseconds(1);

    private TimeSpan Now => timeProvider.GetElapsedTime(0);

    public void OnSequence(ulong sequence)
    {
        if (sequence == Sequence)
            return;
        Sequence = sequence;
        _changedAt = Now;
        _dueAt ??= Now + Stretch(MinInterval);
    }

    /// <summary>Plans the look after one that has just ended.</summary>
    /// <param name="isBusy">Whether peers are still fetching.</param>
    /// <param name="minPause">The pause that the work of that look calls for.</param>
    public void OnLooked(bool isBusy, TimeSpan minPause)
    {
        var age = Now - _changedAt;
        var interval = TimeSpan.FromTicks(Math.Clamp(age.Ticks / 4, MinInterval.Ticks, MaxInterval.Ticks));
        _dueAt = isBusy || age < ArrivalTimeout ? Now + Stretch(interval) + minPause : null;
    }

    private TimeSpan Stretch(TimeSpan interval) => new(Math.Max(interval.Ticks, IntervalPerPeer.Ticks * countPeers()));
}
