namespace Cluster.Ctl.Commands;

/// <summary>Spaces the reports of a job, so that those of a large pinset do not occupy the peer. Not thread-safe.</summary>
internal sealed class PollPacer
{
    public static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>A pause is at most this much longer than a report takes, because even the quickest may have waited for a peer.</summary>
    private static readonly TimeSpan MaxExcess = TimeSpan.FromSeconds(10);

    private TimeSpan _shortest = TimeSpan.MaxValue;

    /// <summary>Returns the pause after a report. Only the quickest report shows the work, because slower ones have waited.</summary>
    public TimeSpan GetDelay(TimeSpan duration)
    {
        _shortest = duration < _shortest ? duration : _shortest;
        return MinInterval + TimeSpan.FromTicks(Math.Min(_shortest.Ticks * 4, (_shortest + MaxExcess).Ticks));
    }
}
