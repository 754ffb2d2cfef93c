namespace Cluster.Hosting.Workers;

/// <summary>A pause in proportion to the work before it, which keeps repeated work to a share of the time.</summary>
/// <param name="Factor">The ratio of the pause to the work.</param>
public sealed record WorkRest(double Factor)
{
    /// <summary>The shortest pause.</summary>
    public TimeSpan Min { get; init; }

    /// <summary>The longest pause. Work can seem to take days, because its machine was suspended or a disk has hung meanwhile.</summary>
    public TimeSpan Max { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Returns the pause after work of some duration.</summary>
    public TimeSpan After(TimeSpan work) => TimeSpan.FromTicks((long)Math.Clamp(work.Ticks * Factor, Min.Ticks, Max.Ticks));
}
