using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Output;

/// <summary>The usage of users as CSV. A limit of 0 is none.</summary>
internal static class UsageCsv
{
    public static string Format(IEnumerable<User> users) =>
        "user,role,pins,bytes,max_pins,max_bytes,suspended\n" + string.Concat(users.Select(ToRow));

    private static string ToRow(User user) => $"{ToCell(user.Name)},{UserOutput.FormatRole(user)},"
        + FormattableString.Invariant($"{user.UsedPins},{user.UsedBytes},{user.Limits.MaxPins},{user.Limits.MaxBytes},")
        + (user.SuspendTime is null ? "false\n" : "true\n");

    /// <summary>A valid name needs no quotes and is no formula, but an imported pinset can have any name.</summary>
    private static string ToCell(string name)
    {
        var text = TerminalText.Escape(name is [var first, ..] && !char.IsAsciiLetterOrDigit(first) ? $"'{name}" : name);
        return text.AsSpan().ContainsAny(",;\"") ? $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"" : text;
    }
}
