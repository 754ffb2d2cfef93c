using System.Text;

namespace Cluster.CommandLine;

/// <summary>Formats the help texts.</summary>
internal static class Help
{
    public static readonly Option HelpOption = Option.Boolean("show this text", "help", "h");

    public static readonly Option VersionOption = Option.Boolean("show the version of this program", "version", "v");

    public static readonly Command HelpCommand = new("help", "Explain a command") { Aliases = ["h"], Arguments = "[command]" };

    /// <summary>The commands that print a file generated from the program's other commands.</summary>
    public static Command[] GetGenerators(CommandLineApplication program) =>
    [
        new("completion", "Print a script that completes commands in a shell")
        {
            Arguments = "bash|zsh|fish",
            Description = $"Example: source <({program.Name} completion bash)",
        },
        new("manual", "Print the man page") { Arguments = " ", Description = $"Example: {program.Name} manual | man -l -" },
    ];

    /// <summary>The options before the command, with those that every program has.</summary>
    public static IReadOnlyList<Option> GetOptions(CommandLineApplication program) =>
        program.Version.Length > 0 ? [.. program.Options, HelpOption, VersionOption] : [.. program.Options, HelpOption];

    public static string ForApplication(CommandLineApplication program) => program.Help is { } help ? help.Text : Format(
        program.Name,
        program.Usage,
        program.VersionText,
        program.Description,
        ListCommands(program),
        GetOptions(program));

    /// <summary>Returns the output of <c>group help</c>, which differs from <c>group --help</c>.</summary>
    public static string OfGroupAsProgram(string path, Command group, string version) => Format(
        path, group.Usage, version, Description(group), Visible(group).Select(line => "   " + line), [.. group.Options, HelpOption]);

    /// <summary>Returns the output of a group without a subcommand.</summary>
    public static string ForGroup(string path, Command group)
    {
        var text = new StringBuilder();
        text.Append("NAME:\n   ").Append(path).Append(" - ").Append(group.Description.Length > 0 ? group.Description : group.Usage);
        text.Append("\n\nUSAGE:\n   ").Append(path).Append(" command [command options] ").Append(ArgumentsOf(group));
        text.Append("\n\nCOMMANDS:\n");
        foreach (var line in Visible(group))
            text.Append("   ").Append(line).Append('\n');
        AppendOptions(text.Append('\n'), [.. group.Options, HelpOption]);
        return TabWriter.Format(text.Append('\n').ToString());
    }

    public static string ForCommand(string path, Command command)
    {
        if (command.Help is not null)
            return command.Help;
        var text = new StringBuilder();
        var options = command.Options.Where(option => !option.Hidden).ToArray();
        var description = Description(command);
        text.Append("NAME:\n   ").Append(path).Append(" - ").Append(command.Usage);
        text.Append("\n\nUSAGE:\n   ").Append(path).Append(options.Length > 0 ? " [command options]" : string.Empty);
        text.Append(' ').Append(ArgumentsOf(command));
        if (description.Length > 0)
            text.Append("\n\nDESCRIPTION:\n").Append(Indent(description));
        if (options.Length > 0)
            AppendOptions(text.Append("\n\n"), options);
        return TabWriter.Format(text.Append('\n').ToString());
    }

    private static IEnumerable<string> ListCommands(CommandLineApplication program)
    {
        var commands = program.Commands.Where(command => !command.Hidden).Concat(GetGenerators(program)).Append(HelpCommand).ToList();
        if (program.Topics.Count == 0)
            return commands.Select(command => "   " + Line(command));
        string[] others = [.. commands.Select(command => command.Name).Except(program.Topics.SelectMany(topic => topic.Names))];
        var width = commands.Max(command => string.Join(", ", command.Names).Length);
        return program.Topics.Append((Heading: "Help", Names: others))
            .SelectMany(topic => topic.Names.Select(FormatRow).Prepend($" {topic.Heading}:").Prepend(""))
            .Skip(1);

        // The rows keep the indentation of v1.1.6, and the columns of all topics are aligned.
        string FormatRow(string name)
        {
            var command = commands.First(command => command.Name == name);
            return $"   {string.Join(", ", command.Names).PadRight(width)}\t{command.Usage}";
        }
    }

    private static string Format(
        string name, string usage, string version, string description, IEnumerable<string> commands, IReadOnlyList<Option> options)
    {
        var text = new StringBuilder();
        text.Append("NAME:\n   ").Append(name).Append(" - ").Append(usage);
        text.Append("\n\nUSAGE:\n   ").Append(name).Append(" [global options] command [command options] [arguments...]");
        text.Append("\n\nVERSION:\n   ").Append(version);
        if (description.Length > 0)
            text.Append("\n\nDESCRIPTION:\n").Append(Indent(description));
        text.Append("\n\nCOMMANDS:\n");
        foreach (var line in commands)
            text.Append(line).Append('\n');
        text.Append("\nGLOBAL OPTIONS:\n");
        foreach (var option in options)
        {
            if (!option.Hidden)
                text.Append("   ").Append(option.ToHelpLine()).Append('\n');
        }

        return TabWriter.Format(text.ToString());
    }

    private static string Indent(string text) =>
        string.Join('\n', text.Trim().Split('\n').Select(static line => line.Length > 0 ? "   " + line : line));

    private static string Description(Command command) =>
        command.Description.Length == 0 && command.Subcommands.Count > 0 && command.DescribedByUsage ? command.Usage : command.Description;

    private static IEnumerable<string> Visible(Command group) => group.Subcommands.Where(command => !command.Hidden).Select(Line);

    private static string Line(Command command) => string.Join(", ", command.Names) + "\t" + command.Usage;

    private static string ArgumentsOf(Command command) => command.Arguments.Length > 0 ? command.Arguments : "[arguments...]";

    private static void AppendOptions(StringBuilder text, IReadOnlyList<Option> options)
    {
        text.Append("OPTIONS:\n   ");
        foreach (var option in options)
        {
            if (!option.Hidden)
                text.Append(option.ToHelpLine()).Append("\n   ");
        }
    }
}
