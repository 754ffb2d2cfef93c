using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Cluster.Testing;

/// <summary>
/// The part of recorded help that binds this program: usage errors, commands and flags. The transcripts in <c>tests/data/golden</c> hold
/// no more than that; those in <c>GOLDEN</c> may have the whole text.
/// </summary>
public static partial class RecordedHelp
{
    private const string NoClusters = "\nNo clusters configured yet!\n";

    /// <summary>Replaces the help in a step's <c>stdout</c> by <c>stdoutHas</c>; returns whether the step had any.</summary>
    public static bool Reduce(JsonObject step)
    {
        if (GetParts(step["stdout"]?.GetValue<string>() ?? "") is not { } parts)
            return false;
        step.Remove("stdout");
        step["stdoutHas"] = new JsonArray([.. parts.Select(part => JsonValue.Create(part))]);
        return true;
    }

    private static IEnumerable<string>? GetParts(string text)
    {
        if (text.StartsWith(NoClusters, StringComparison.Ordinal))
            return [NoClusters];
        if (text.StartsWith("ipfs-cluster-ctl id\n", StringComparison.Ordinal))
            return text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line + "\n");
        return Heading().Match(text) is { Success: true } heading
            ? Names().Matches(Lists().Match(text).Value).Select(name => name.Value).Prepend(heading.Value)
            : null;
    }

    [GeneratedRegex(@"\A(?:Incorrect Usage.*\n\n)?NAME:\n.*? - ")]
    private static partial Regex Heading();

    [GeneratedRegex(@"\n(?:COMMANDS|OPTIONS):.*", RegexOptions.Singleline)]
    private static partial Regex Lists();

    // The space at the end tells --wait from --wait-timeout. After a placeholder, further names may follow.
    [GeneratedRegex(@"\n   \S.*?(?:FOLDER(?=  )| (?= ))")]
    private static partial Regex Names();
}
