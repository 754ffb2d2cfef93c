namespace Cluster.TestSummary;

/// <summary>The report at the end of <c>./test</c>.</summary>
public static class Summary
{
    private const int MaxFailuresPerStep = 20;
    private const int MaxLinesPerFailure = 60;

    /// <summary>Writes the failures, a line for each step, and the totals.</summary>
    /// <returns>The exit code.</returns>
    public static int Write(IReadOnlyList<StepResult> steps, bool allowSkips, TextWriter output)
    {
        foreach (var failure in steps.SelectMany(step => step.Failures.Take(MaxFailuresPerStep)))
            output.WriteLine($"FAILED {string.Join("\n    ", failure.TrimEnd().Split('\n').Take(MaxLinesPerFailure))}");
        foreach (var skip in steps.SelectMany(step => step.Skips))
            output.WriteLine($"SKIPPED {skip}");
        foreach (var step in steps)
            output.WriteLine($"{step.Name,-28} {step.Passed,5} passed {step.Failures.Count,3} failed {step.Seconds,4} s");

        var passed = steps.Sum(step => step.Passed);
        var failed = steps.Sum(step => step.Failures.Count);
        var skipped = steps.Sum(step => step.Skips.Count);
        if (skipped > 0 && !allowSkips)
        {
            output.WriteLine("FAILED with CI=true no test may be skipped");
            failed++;
        }

        if (passed + failed == 0)
        {
            output.WriteLine("FAILED no test ran");
            failed++;
        }

        output.WriteLine($"{passed} passed, {failed} failed{(skipped > 0 ? $", {skipped} skipped" : "")}");
        return failed == 0 ? 0 : 1;
    }
}
