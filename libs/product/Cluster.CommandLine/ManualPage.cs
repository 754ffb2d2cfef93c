using System.Text;

namespace Cluster.CommandLine;

/// <summary>Creates the manual page of a program, in the format of <c>man</c>, from its help texts.</summary>
internal static class ManualPage
{
    public static string Create(CommandLineApplication program)
    {
        var page = new StringBuilder();
        page.Append($".TH {program.Name.ToUpperInvariant()} 1 \"\" \"{program.Release}\"\n");
        page.Append($".SH NAME\n{Escape(program.Name)} \\- {Escape(program.Usage)}\n");
        page.Append($".SH SYNOPSIS\n.B {Escape(program.Name)}\n[options] command [command options] [arguments]\n");
        page.Append(".SH DESCRIPTION\n");
        AppendText(page, program.Description);
        page.Append(".SH OPTIONS\n");
        AppendOptions(page, Help.GetOptions(program));
        page.Append(".SH COMMANDS\n");
        foreach (var command in program.Commands)
            AppendCommand(page, command.Name, command);
        return page.ToString();
    }

    private static void AppendCommand(StringBuilder page, string path, Command command)
    {
        if (command.Hidden)
            return;
        if (command.Subcommands.Count == 0)
        {
            page.Append($".SS {Escape($"{path} {command.Arguments}".TrimEnd())}\n{Escape(command.Usage)}\n");
            AppendText(page, command.Description);
            AppendOptions(page, command.Options);
        }

        foreach (var sub in command.Subcommands)
            AppendCommand(page, $"{path} {sub.Name}", sub);
    }

    private static void AppendOptions(StringBuilder page, IReadOnlyList<Option> options)
    {
        foreach (var option in options.Where(static option => !option.Hidden))
        {
            var line = option.ToHelpLine().Split('\t', 2);
            page.Append($".TP\n.B {Escape(line[0])}\n{Escape(line[1])}\n");
        }
    }

    /// <summary>The texts have their own line breaks, lists and examples.</summary>
    private static void AppendText(StringBuilder page, string text)
    {
        if (text.Trim().Length > 0)
            page.Append($".PP\n.nf\n{Escape(text.Trim('\n', ' '))}\n.fi\n");
    }

    private static string Escape(string text) => string.Join('\n', text.Split('\n').Select(static line =>
    {
        var escaped = line.Replace("\\", "\\e", StringComparison.Ordinal).Replace("-", "\\-", StringComparison.Ordinal);
        // A point or an apostrophe at the beginning of a line would be a command.
        return escaped.StartsWith('.') || escaped.StartsWith('\'') ? "\\&" + escaped : escaped;
    }));
}
