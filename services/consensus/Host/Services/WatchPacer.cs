namespace Cluster.Consensus.Services;

/// <summary>
/// Collects a rapid series of changes into few messages, each of which costs the watcher a commit. Does no I/O. Not thread-safe.
/// </summary>
internal sealed class WatchPacer
{
    /// <summary>Number of messages in a row, each soon after the last, from which on changes are collected.</summary>
    internal const int MinSeries = 16;

    internal static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(25);

    // A client that reads the status of each pin before it makes the next gains nothing from a pause, and would be slowed by it.
    private const int MinCollected = 4;
    private const int SeriesAfterUselessPause = 512;

    private DateTimeOffset _last;
    private int _untilPause = MinSeries;

    /// <summary>Returns whether to pause after a message that brought the watcher up to date.</summary>
    internal bool ShouldPause(int changes, DateTimeOffset now)
    {
        _untilPause = _untilPause == 0 ? (changes >= MinCollected ? 0 : SeriesAfterUselessPause)
            : now - _last > 2 * Pause ? MinSeries
            : _untilPause - 1;
        _last = now;
        return _untilPause == 0;
    }
}
