namespace Retries;

/// <summary>The pauses between the attempts of a retry or a poll, which grow by a factor up to a limit.</summary>
/// <param name="First">The first pause.</param>
/// <param name="Max">The longest pause.</param>
/// <param name="Factor">The growth from one pause to the next.</param>
public readonly record struct Backoff(TimeSpan First, TimeSpan Max, double Factor = 2)
{
    /// <summary>Returns the pause that follows another.</summary>
    public TimeSpan Next(TimeSpan pause) => Limit(pause.Ticks * Factor);

    /// <summary>Returns the pause that follows a number of earlier ones, which is <see cref="First"/> for 0 or less.</summary>
    public TimeSpan After(int pauses) => First > TimeSpan.Zero ? Limit(First.Ticks * Math.Pow(Factor, Math.Max(pauses, 0))) : First;

    // The ticks are a double, so that no number of attempts makes them overflow.
    private TimeSpan Limit(double ticks) => ticks < Max.Ticks ? TimeSpan.FromTicks((long)Math.Round(ticks)) : Max;
}
