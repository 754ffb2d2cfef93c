namespace Cluster.Ctl.Output;

/// <summary>Tells a log or a pipe what a long wait is for, because neither can show a progress bar. Not thread-safe.</summary>
internal sealed class WaitNotices(TimeProvider timeProvider)
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(1);

    private long _lastAt = timeProvider.GetTimestamp();
    private string? _last;

    /// <summary>Returns whether a notice is to be written now. A short wait gets none, and an unchanged one is repeated rarely.</summary>
    public bool IsDue(string notice)
    {
        var delay = _last is null ? FirstDelay : notice == _last ? RepeatInterval : MinInterval;
        if (timeProvider.GetElapsedTime(_lastAt) < delay)
            return false;
        (_last, _lastAt) = (notice, timeProvider.GetTimestamp());
        return true;
    }
}
