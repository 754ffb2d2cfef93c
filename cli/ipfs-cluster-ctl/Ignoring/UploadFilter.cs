using Cluster.CommandLine;
using Cluster.Ctl.Commands;
using Cluster.Model;

namespace Cluster.Ctl.Ignoring;

/// <summary>Decides which entries of a directory <c>add</c> and <c>sites publish</c> leave out.</summary>
internal sealed record UploadFilter
{
    public static IReadOnlyList<Option> Options { get; } =
    [
        Option.Texts("Leave out what this `RULE` of a .gitignore matches; repeat for more", "ignore"),
        Option.Text("Leave out what the rules in this `FILE` match, such as a .gitignore", "ignore-rules-path"),
    ];

    /// <summary>Whether names that start with a dot are uploaded.</summary>
    public bool IncludesHidden { get; init; }

    /// <summary>A name that starts with a dot and is uploaded even without <c>--hidden</c>; null if there is none.</summary>
    public string? IncludedDotName { get; init; }

    /// <summary>The user's rules, of which the last one that matches decides.</summary>
    public IReadOnlyList<IgnoreRule> Rules { get; init; } = [];

    /// <summary>Reads the options of a command that also has <c>--hidden</c>.</summary>
    /// <exception cref="CommandException">A rule is malformed, or the file cannot be read.</exception>
    public static UploadFilter FromOptions(Invocation invocation) =>
        FromRules(invocation) with { IncludesHidden = invocation.Boolean("hidden") };

    /// <summary>Reads the rules, for a command that includes hidden files. As in Kubo, those of <c>--ignore</c> come last.</summary>
    /// <exception cref="CommandException">A rule is malformed, or the file cannot be read.</exception>
    public static UploadFilter FromRules(Invocation invocation)
    {
        var path = invocation.Text("ignore-rules-path");
        var text = path.Length > 0 ? OptionFile.Read("ignore-rules-path", path, static content => TextFileDecoder.Decode(content)) : "";

        // A lone CR ends lines only in a file without LF, because the usual rule for the icons of macOS has one in its pattern.
        string[] lineEnds = text.Contains('\n', StringComparison.Ordinal) ? ["\r\n", "\n"] : ["\r"];
        var lines = text.TrimEnd('\u001A').Split(lineEnds, StringSplitOptions.None);
        var rules = lines.Select((line, index) => Parse(line, $"line {index + 1} of {path}"))
            .Concat(invocation.GetStrings("ignore").Select(static rule => Parse(rule, $"--ignore {rule}")));
        return new() { IncludesHidden = true, Rules = [.. rules.OfType<IgnoreRule>()] };
    }

    /// <summary>Returns whether a name is left out for its dot.</summary>
    public bool IsHidden(string name) => !IncludesHidden && name.StartsWith('.') && name != IncludedDotName;

    /// <summary>Returns whether the user has excluded a path, which is relative to the added directory and has slashes.</summary>
    public bool IsIgnored(string path, bool isDirectory)
    {
        var names = path.Split('/');
        return Rules.LastOrDefault(rule => rule.Matches(names, isDirectory)) is { IsException: false };
    }

    private static IgnoreRule? Parse(string line, string place)
    {
        try
        {
            return IgnoreRule.Parse(line);
        }
        catch (FormatException error)
        {
            throw new CommandException($"parsing {place}", error.Message);
        }
    }
}
