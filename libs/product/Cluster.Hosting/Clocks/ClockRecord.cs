namespace Cluster.Hosting.Clocks;

/// <summary>A reading of the wall clock, with the doubt about it. Its methods decide what counts as a jump, and do no I/O.</summary>
/// <param name="Time">The reading.</param>
/// <param name="Jump">The sum of the jumps that are still in doubt. It is positive if the clock may be ahead.</param>
/// <param name="Age">The time for which the peer has run since the last of them.</param>
public sealed record ClockRecord(DateTimeOffset Time, TimeSpan Jump = default, TimeSpan Age = default)
{
    /// <summary>A jump that has been there for this long is accepted.</summary>
    public static readonly TimeSpan JumpTtl = TimeSpan.FromHours(1);

    /// <summary>Smaller steps are ordinary corrections.</summary>
    private static readonly TimeSpan MinJump = TimeSpan.FromMinutes(5);

    /// <summary>A stopped peer cannot tell the time that it was down from a jump. It believes in a downtime of up to this length.</summary>
    private static readonly TimeSpan MaxDowntime = TimeSpan.FromHours(1);

    /// <summary>Returns the record after the monotonic clock has measured some time.</summary>
    public ClockRecord Advance(DateTimeOffset now, TimeSpan elapsed)
    {
        var aged = Jump == TimeSpan.Zero || Age + elapsed >= JumpTtl ? new ClockRecord(now) : new(now, Jump, Age + elapsed);
        var step = now - Time - elapsed;
        return step.Duration() <= MinJump ? aged : aged.Add(step);
    }

    /// <summary>Returns the first record of a new process.</summary>
    public ClockRecord Resume(DateTimeOffset now)
    {
        var resumed = this with { Time = now };
        return IsDowntime(now - Time) ? resumed : resumed.Add(now - Time);
    }

    private static bool IsDowntime(TimeSpan gap) => gap >= -MinJump && gap <= MaxDowntime;

    private ClockRecord Add(TimeSpan step)
    {
        // When a wrong clock is set right, the rest of its jump is the time for which the peer was down.
        var sum = Jump + step;
        return sum.Duration() < Jump.Duration() && IsDowntime(sum) ? new(Time) : new(Time, sum);
    }
}
