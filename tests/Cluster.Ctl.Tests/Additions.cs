using Cluster.CommandLine;

namespace Cluster.Ctl.Tests;

/// <summary>The commands and options that v1.1.6 lacks. Without them the help must equal the recorded one.</summary>
internal static class Additions
{
    private static readonly string[] Paths =
    [
        "health copies",
        "peers ok-to-stop",
        "scrub",
        "repair",
        "rebalance",
        "peers drain",
        "peers maintenance",
        "peers rm --force",
        "pin move",
        "pin ls --removed",
        "pin ls --since",
        "pin restore",
        "pin purge",
    ];

    public static CommandLineApplication RemoveFrom(CommandLineApplication program) =>
        program with { Commands = RemoveFrom(program.Commands, string.Empty) };

    /// <summary>Removes their lines from the output of <c>commands</c>.</summary>
    public static string RemoveFromList(string output) => string.Join('\n', output.Split('\n').Where(
        line => !Paths.Any(path => $"{line} ".StartsWith($"{CtlProgram.Name} {path} ", StringComparison.Ordinal))));

    private static Command[] RemoveFrom(IEnumerable<Command> commands, string parent) =>
    [
        .. commands.Where(command => !Paths.Contains(parent + command.Name)).Select(command => command with
        {
            Options =
            [
                .. command.Options.Select(option =>
                    Paths.Contains($"{parent}{command.Name} --{option.Names[0]}") ? option with { Hidden = true } : option),
            ],
            Subcommands = RemoveFrom(command.Subcommands, $"{parent}{command.Name} "),
        }),
    ];
}
