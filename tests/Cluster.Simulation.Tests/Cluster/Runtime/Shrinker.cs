namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Leaves out steps of a run for as long as it still fails, so that its history shows little besides the cause.</summary>
internal static class Shrinker
{
    /// <summary>Each attempt costs as much as a seed.</summary>
    public const int MaxAttempts = 60;

    /// <summary>Returns the steps that are left. It tries to drop large groups first, and single steps last.</summary>
    public static async Task<int[]> ShrinkAsync(int[] steps, Func<int[], Task<bool>> stillFails)
    {
        var attempts = 0;
        for (var size = (steps.Length + 1) / 2; size > 0; size /= 2)
        {
            // Late steps go first, because the run before them stays exactly as it was.
            for (var end = steps.Length; end > 0 && attempts++ < MaxAttempts; end -= size)
            {
                int[] fewer = [.. steps[..Math.Max(0, end - size)], .. steps[end..]];
                if (await stillFails(fewer))
                    steps = fewer;
            }
        }

        return steps;
    }
}
