namespace Cluster.Consensus.CrdtReplication;

/// <summary>Detects that the wall clock has jumped, as in a virtual machine that was resumed from a snapshot. Not thread-safe.</summary>
internal sealed class ClockJumpDetector(TimeProvider timeProvider)
{
    private static readonly TimeSpan MinJump = TimeSpan.FromSeconds(2);

    private DateTimeOffset _time = timeProvider.GetUtcNow();
    private long _timestamp = timeProvider.GetTimestamp();

    /// <summary>Returns whether it has jumped since the last call.</summary>
    internal bool HasJumped()
    {
        var (time, timestamp) = (_time, _timestamp);
        (_time, _timestamp) = (timeProvider.GetUtcNow(), timeProvider.GetTimestamp());
        return (_time - time - timeProvider.GetElapsedTime(timestamp, _timestamp)).Duration() >= MinJump;
    }
}
