namespace Cluster.Consensus;

/// <summary>
/// Collects a rapid series of changes into few messages, each of which costs its receiver a commit. Does no I/O. Not thread-safe.
/// </summary>
internal sealed class SeriesPacer
{
    /// <summary>Number of messages in a row, each soon after the last, from which on changes are collected.</summary>
    internal const int MinSeries = 16;

    internal static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    // A client that reads the status of each pin before it makes the next gains nothing from a pause, and would be slowed by it. Each
    // pause that collects fewer changes therefore doubles the series before the next one.
    private const int MinCollected = 3;
    private const int MaxSeries = 1024;

    private DateTimeOffset _last;
    private int _series = MinSeries;
    private int _untilPause = MinSeries;

    /// <summary>Returns whether to pause after a message that brought the receiver up to date.</summary>
    internal bool ShouldPause(int changes, DateTimeOffset now)
    {
        if (now - _last > 2 * Pause)
            _untilPause = MinSeries;
        else if (_untilPause > 0)
            _untilPause--;
        else if (changes >= MinCollected)
            _series = MinSeries;
        else
            _untilPause = _series = Math.Min(2 * _series, MaxSeries);
        _last = now;
        return _untilPause == 0;
    }
}
