namespace Cluster.CommandLine;

/// <summary>A command, or a group of them when it has subcommands.</summary>
public sealed record Command(string Name, string Usage)
{
    public string[] Aliases { get; init; } = [];

    /// <summary>The long text of the help, printed as it is.</summary>
    public string Description { get; init; } = string.Empty;

    /// <summary>The complete help text; null generates one.</summary>
    public string? Help { get; init; }

    /// <summary>Text after the name in the help; <c>[arguments...]</c> if empty.</summary>
    public string Arguments { get; init; } = string.Empty;

    /// <summary>The arguments that the command reads. v1.1.6 ignores further ones, so they cause a note and no error.</summary>
    public int MaxArguments { get; init; } = int.MaxValue;

    public IReadOnlyList<Option> Options { get; init; } = [];

    public IReadOnlyList<Command> Subcommands { get; init; } = [];

    /// <summary>Left out of the help.</summary>
    public bool Hidden { get; init; }

    /// <summary>Whether the help of a group without a description repeats its usage there.</summary>
    public bool DescribedByUsage { get; init; } = true;

    /// <summary>Runs before a group's subcommand or its overview, but not before its own <c>--help</c>; a result other than null ends the program with that code.</summary>
    public Func<Invocation, CancellationToken, Task<int?>>? Before { get; init; }

    /// <summary>Does the work; the result is the exit code. A group without one prints its help.</summary>
    public Func<Invocation, CancellationToken, Task<int>>? Action { get; init; }

    internal IEnumerable<string> Names => Aliases.Prepend(Name);

    internal bool Is(string name) => Name == name || Aliases.Contains(name);
}

/// <summary>A program: its commands and the options that stand before them. Without a version it has no option <c>--version</c>.</summary>
public sealed record CommandLineApplication(string Name, string Usage, string Version)
{
    public string Description { get; init; } = string.Empty;

    /// <summary>The product with its release. <see cref="Version"/> is that of IPFS Cluster, which scripts compare.</summary>
    public string Release { get; init; } = "Cluster.Micro " + typeof(Command).Assembly.GetName().Version!.ToString(3);

    /// <summary>Both numbers, for people.</summary>
    public string VersionText => $"{Release}, compatible with IPFS Cluster {Version}";

    /// <summary>The whole help instead of a generated one; null for that.</summary>
    public WrittenHelp? Help { get; init; }

    public IReadOnlyList<Option> Options { get; init; } = [];

    public IReadOnlyList<Command> Commands { get; init; } = [];

    /// <summary>The headings under which the help lists the commands of these names. Without any, it has one list.</summary>
    public IReadOnlyList<(string Heading, string[] Names)> Topics { get; init; } = [];

    /// <summary>Runs before any command, when the options were read; a result other than null ends the program with that code.</summary>
    public Func<Invocation, CancellationToken, Task<int?>>? Before { get; init; }

    /// <summary>Runs when no command is given; without one the help is printed.</summary>
    public Func<Invocation, CancellationToken, Task<int>>? Action { get; init; }

    /// <summary>Whether <see cref="Action"/> also runs when the first argument is no command.</summary>
    public bool TakesArguments { get; init; }

    /// <summary>
    /// Returns what to use instead of a command or option that earlier versions had; null if there was none. Gets the words of the command with the
    /// unknown one as the last, options without dashes.
    /// </summary>
    public Func<IReadOnlyList<string>, string?>? AdviseOnFormer { get; init; }

    /// <summary>Exit code for options that are unknown or have a wrong value.</summary>
    public int IncorrectUsageCode { get; init; } = 1;

    /// <summary>Exit code when the first argument is no command, with the help; null complains about a help topic instead.</summary>
    public int? HelpForUnknownCommandCode { get; init; }
}

/// <summary>The help of a program as a text.</summary>
/// <param name="Text">What <c>help</c> and <c>--help</c> print.</param>
/// <param name="AfterIncorrectUsage">What follows a complaint about options; null for the same.</param>
public sealed record WrittenHelp(string Text, string? AfterIncorrectUsage = null);
