namespace Cluster.CommandLine;

/// <summary>Explains mistakes in a command line, and says what to type instead.</summary>
public static class UsageAdvice
{
    /// <summary>Says how to write a duration.</summary>
    public const string ForDuration = "Write a number with the unit s, m, h, d or w, such as 90s, 1h30m or 7d.";

    /// <summary>Quotes a word for a shell if necessary.</summary>
    public static string Quote(string word) =>
        word.Length > 0 && word.All(static c => char.IsLetterOrDigit(c) || "-_=/.:,+@%".Contains(c, StringComparison.Ordinal))
            ? word
            : OperatingSystem.IsWindows() ? $"\"{word.Replace("\"", "\"\"", StringComparison.Ordinal)}\""
            : $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    /// <summary>Names the nearest command, which may also be in one of the groups, or else the help that lists them.</summary>
    internal static string ForCommand(string word, string path, IReadOnlyList<Command> commands)
    {
        var visible = commands.Where(static command => !command.Hidden).ToList();
        var nested = visible.Where(group => group.Subcommands.Any(command => command.Is(word))).ToList();
        var nearest = nested is [var only] ? $"{only.Name} {word}" : Spelling.FindNearest(word, visible.Select(static each => each.Name));
        return nearest is null ? $"\"{path} --help\" lists the commands." : $"Did you mean \"{path} {nearest}\"?";
    }

    /// <summary>Names the nearest option, or else the help that lists them.</summary>
    internal static string ForOption(string name, string path, IReadOnlyList<Option> options)
    {
        var visible = options.Where(static option => !option.Hidden).SelectMany(static option => option.Names).ToList();
        if (IsShortOptions(name, options))
            return $"Write short options apart: {string.Join(' ', name.Select(static letter => "-" + letter))}.";
        return Spelling.FindNearest(name, visible) is { } nearest
            ? $"Did you mean {Dash(nearest)}?"
            : $"\"{path} --help\" lists the options.";
    }

    /// <summary>Returns whether a name is several short options in one word, as other programs accept them.</summary>
    internal static bool IsShortOptions(string name, IReadOnlyList<Option> options) => name.Length > 1
        && name.Distinct().Count() == name.Length
        && name.All(letter => options.Any(option => !option.Hidden && option.Names.Contains(letter.ToString())));

    /// <summary>Explains a value that does not fit the type of its option.</summary>
    internal static string ForValue(Option option, string name, string value) =>
        $"{Dash(name)} cannot be \"{value}\". " + option.Kind switch
        {
            OptionKind.Boolean => "Give the option without a value, or with =false.",
            OptionKind.Duration => ForDuration,
            OptionKind.Float => "Write a number, such as 1.5.",
            _ => $"Write a whole number without a unit ({option.Usage}).",
        };

    internal static string Dash(string name) => (name.Length == 1 ? "-" : "--") + name;
}
