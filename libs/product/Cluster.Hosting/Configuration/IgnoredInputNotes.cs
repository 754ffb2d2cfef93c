using Cluster.Contracts.V1;

namespace Cluster.Hosting.Configuration;

/// <summary>
/// Takes the list of input without effect from the start of a peer to <c>doctor</c>. That command cannot work the list out by itself,
/// because a peer under systemd has variables that a shell lacks.
/// </summary>
public static class IgnoredInputNotes
{
    /// <summary>The variable in which the supervisor passes the list to the services.</summary>
    public const string Variable = "CLUSTER_IGNORED_INPUT";

    // Linux limits a variable to 128 KiB, and the keys of a file may be anything.
    private const int MaxLines = 50;
    private const int MaxLineLength = 600;

    public static string Format(IEnumerable<string> lines) =>
        string.Join('\n', lines.Take(MaxLines).Select(static line => Clean(line[..Math.Min(line.Length, MaxLineLength)])));

    public static IEnumerable<Finding> Parse(string? text) =>
        (text ?? string.Empty).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Create);

    public static Finding Create(string line) =>
        Findings.Create("settings", Clean(line), "correct or remove it, and restart the peer", isNote: true);

    private static string Clean(string line) => string.Concat(line.Select(static c => char.IsControl(c) ? ' ' : c));
}
