using System.Text.Json.Nodes;

namespace Cluster.Testing;

/// <summary>
/// The intended differences from the messages that v1.1.6 prints. Exit codes and standard output bind this program, because scripts
/// rely on them. Standard error explains a mistake in other words, which the tests of each program check.
/// </summary>
public static class RecordedErrors
{
    // Lines that v1.1.6 does not have, and the explanation around its "context canceled".
    private static readonly (string Pattern, string Replacement)[] Additions =
    [
        (@"^(note|The peer did not start): .*\n", ""),
        (@"the content was not found: [^()]* \((context canceled)\)", "$1"),
    ];

    /// <summary>Changes a step of a transcript to expect those differences; returns whether it is a command.</summary>
    /// <param name="step">The step, after <see cref="RecordedHelp.Reduce"/>.</param>
    /// <param name="allErrors">Whether all errors have other words, and not only those for unknown commands and options.</param>
    public static bool Relax(JsonObject step, bool allErrors = false)
    {
        if (step["exit"] is not { } exit)
            return false;
        foreach (var (pattern, replacement) in Additions)
            (step["normalised"] ??= new JsonArray()).AsArray().Insert(0, new JsonObject { ["re"] = pattern, ["as"] = replacement });
        var recorded = (string?)step["stderr"] ?? "";
        var isUsage = recorded.StartsWith("No help topic", StringComparison.Ordinal)
            || step["stdoutHas"]?.ToJsonString().Contains("Incorrect Usage", StringComparison.Ordinal) == true
            || (step["stdoutHas"] is not null && (string?)step["name"] == "unknown command");
        if (!isUsage && !(allErrors && exit.ToJsonString() != "0"))
            return true;

        // What was reported as an error must still be.
        var hadError = isUsage || recorded.Split('\n').Any(static line => line.StartsWith("error ", StringComparison.Ordinal));
        step.Remove("stderr");
        step["stderrHas"] = hadError ? new JsonArray("error") : new JsonArray();
        return true;
    }
}
