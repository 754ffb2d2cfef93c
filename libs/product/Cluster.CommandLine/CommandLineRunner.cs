using Cluster.Model;

namespace Cluster.CommandLine;

/// <summary>Runs a command line: finds the command, parses its options, and prints help and errors.</summary>
public static class CommandLineRunner
{
    /// <summary>Exit code for an unknown command.</summary>
    public const int UnknownCommand = 3;

    /// <summary>Result of a cancelled command. The process then dies by the signal, for which shells show this code after Ctrl-C.</summary>
    public const int Cancelled = 130;

    private const int Failure = 1;

    /// <summary>Runs it; the result is the exit code. The output is flushed, and what <see cref="CommandLineApplication.Before"/> made is disposed.</summary>
    public static async Task<int> RunAsync(CommandLineApplication program, IReadOnlyList<string> arguments, StandardStreams channels, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(program);
        ArgumentNullException.ThrowIfNull(channels);
        channels = channels with { Error = SecretHidingWriter.Wrap(channels.Error, arguments) };
        try
        {
            var code = await RunProgramAsync(program, arguments, channels, cancel);
            await channels.Output.FlushAsync(CancellationToken.None);
            return code;
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            return Cancelled;
        }
        catch (Exception error)
        {
            // Commands report the errors that they expect. Whatever else happens (a full disk, missing rights) is one line too.
            await FlushAsync(channels.Output);
            var details = arguments.Any(static argument => argument is "--debug" or "-debug" or "-d") ? error + "\n" : string.Empty;
            await channels.Error.PrintAsync(SecretText.Hide($"error running {program.Name}: {ErrorText.Describe(error)}\n{details}"));
            return Failure;
        }
        finally
        {
            await channels.Error.FlushAsync(CancellationToken.None);
        }
    }

    private static async Task FlushAsync(TextWriter output)
    {
        try
        {
            await output.FlushAsync(CancellationToken.None);
        }
        catch (IOException)
        {
            // The output is what failed, and the caller reports it.
        }
    }

    /// <summary>One full command per line, depth-first: what scripts list.</summary>
    public static IEnumerable<string> AllCommands(CommandLineApplication program)
    {
        ArgumentNullException.ThrowIfNull(program);
        foreach (var command in program.Commands)
        {
            yield return $"{program.Name} {command.Name}";
            foreach (var sub in command.Subcommands)
                yield return $"{program.Name} {command.Name} {sub.Name}";
        }

        yield return program.Name + " help";
    }

    private static async Task<int> RunProgramAsync(CommandLineApplication program, IReadOnlyList<string> arguments, StandardStreams channels, CancellationToken cancel)
    {
        var parsed = ParsedOptions.Parse(Help.GetOptions(program), arguments, mixed: false, channels.Environment);
        if (parsed.Unknown is { } former && program.AdviseOnFormer?.Invoke([former.Name]) is { } replacement)
            return await RejectAsync($"--{former.Name}", replacement, channels);
        if (parsed.Error is { } wrong)
        {
            // Programs of which we have the help as a text are built with a later version of urfave/cli than the others.
            await WriteHelpForScriptsAsync(channels.HideInOutput(arguments), program.Help is { } help
                ? $"Incorrect Usage: {wrong}\n\n{help.AfterIncorrectUsage ?? help.Text}"
                : $"Incorrect Usage. {wrong}\n\n{Help.ForApplication(program)}");
            await FailAsync(channels, parsed.Explanation ?? DescribeUnknown(parsed, program.Name, Help.GetOptions(program)));
            return program.IncorrectUsageCode;
        }

        if (IsTrue(parsed, "help"))
        {
            await WriteHelpAsync(channels, Help.ForApplication(program));
            return 0;
        }

        if (IsTrue(parsed, "version"))
        {
            var forScripts = $"{program.Name} version {program.Version}";
            await channels.Output.PrintAsync((channels.OutputWidth is null ? forScripts : $"{program.Name}: {program.VersionText}") + "\n");
            return 0;
        }

        if (!program.TakesArguments && await PrintGeneratedAsync(program, parsed.Arguments, channels) is { } printed)
            return printed;

        var root = new Invocation(channels, parsed, parent: null, state: null);
        try
        {
            return await RunInvocationAsync(program, root, cancel);
        }
        finally
        {
            if (root.State is IAsyncDisposable state)
                await state.DisposeAsync();
        }
    }

    /// <summary>
    /// Runs <c>completion SHELL</c> and <c>manual</c>, which every program has for its packages.
    /// </summary>
    private static async Task<int?> PrintGeneratedAsync(CommandLineApplication program, List<string> arguments, StandardStreams channels)
    {
        switch (arguments)
        {
            case [_, "--help" or "-h"] or ["help" or "h", _]
                when Help.GetGenerators(program).FirstOrDefault(command => arguments.Contains(command.Name)) is { } generator:
                await WriteHelpAsync(channels, Help.ForCommand($"{program.Name} {generator.Name}", generator));
                return 0;
            case ["manual"]:
                await channels.Output.WriteAsync(ManualPage.Create(program));
                return 0;
            case ["completion", ..]:
                if (CompletionScripts.Create(program, arguments.ElementAtOrDefault(1) ?? string.Empty) is { } script)
                {
                    await channels.Output.WriteAsync(script);
                    return 0;
                }

                await FailAsync(channels, $"name a shell: {program.Name} completion bash|zsh|fish");
                return Failure;
            default:
                return null;
        }
    }

    private static async Task<int> RunInvocationAsync(CommandLineApplication program, Invocation root, CancellationToken cancel)
    {
        var channels = root.Channels;
        if (program.Before is not null && await program.Before(root, cancel) is { } code)
            return code;

        if (root.Arguments.Count == 0)
        {
            if (program.Action is not null)
                return await program.Action(root, cancel);
            await WriteHelpAsync(channels, Help.ForApplication(program));
            return 0;
        }

        var name = root.Arguments[0];
        if (Help.HelpCommand.Is(name))
        {
            var topic = root.Arguments.ElementAtOrDefault(1);

            // v1.1.6 answers "help pin add" with the help of "pin".
            if (channels.OutputWidth is not null && root.Arguments is [_, _, var inner]
                && program.Commands.FirstOrDefault(command => command.Is(topic!)) is { Subcommands.Count: > 0 } group)
            {
                return await HelpAsync(inner, group.Subcommands, $"{program.Name} {group.Name}", () => string.Empty, channels);
            }

            return await HelpAsync(program.Help is not null && topic is "--help" or "-h" ? null : topic, program.Commands, program.Name, () => Help.ForApplication(program), channels);
        }

        if (program.Commands.FirstOrDefault(command => command.Is(name)) is { } found)
            return await RunCommandAsync(program, found, program.Name + " " + found.Name, [.. root.Arguments.Skip(1)], root, cancel);
        if (program.TakesArguments)
        {
            var result = await program.Action!(root, cancel);
            if (program.Commands.Count > 0)
                await root.NoteAsync($"\"{name}\" is not a command. {UsageAdvice.ForCommand(name, program.Name, program.Commands)}");
            return result;
        }

        var replacement = program.AdviseOnFormer?.Invoke([.. root.Arguments]);
        if (replacement is not null || program.HelpForUnknownCommandCode is not { } helped)
            return await NoTopicAsync(name, program.Name, program.Commands, channels, replacement);

        // No script relies on the help after a typing error, and it would bury the suggestion.
        if (Spelling.FindNearest(name, program.Commands.Select(static command => command.Name)) is null)
            await WriteHelpForScriptsAsync(channels, Help.ForApplication(program));
        await NoTopicAsync(name, program.Name, program.Commands, channels);
        return helped;
    }

    private static async Task<int> RunCommandAsync(
        CommandLineApplication program, Command command, string path, List<string> arguments, Invocation parent, CancellationToken cancel)
    {
        var channels = parent.Channels;
        var group = command.Subcommands.Count > 0;
        var parsed = ParsedOptions.Parse([.. command.Options, Help.HelpOption], arguments, mixed: !group, channels.Environment);
        var shown = SecretText.HideValues(arguments, program.Options);
        if (parsed.Unknown is var (index, option) && Advise(program, path, shown, index, option) is { } replacement)
            return await RejectAsync($"--{option}", replacement, channels);
        if (parsed.Error is { } wrong)
        {
            var help = group ? Help.ForGroup(path, command) : Help.ForCommand(path, command);
            await WriteHelpForScriptsAsync(channels.HideInOutput(arguments), $"Incorrect Usage{(group ? '.' : ':')} {wrong}\n\n{help}");
            await FailAsync(channels, parsed.Explanation ?? DescribeUnknown(parsed, path, command.Options));
            return program.IncorrectUsageCode;
        }

        if (IsTrue(parsed, "help"))
        {
            await WriteHelpAsync(channels, group ? Help.ForGroup(path, command) : Help.ForCommand(path, command));
            return 0;
        }

        var invocation = new Invocation(channels, parsed, parent, parent.State);
        if (!group)
        {
            if (parsed.Unknown is not null)
                await invocation.NoteAsync(DescribeUnknown(parsed, path, command.Options) + " It is taken as an argument.");
            if (parsed.Arguments.Count > command.MaxArguments)
            {
                var extra = SecretText.HideValues(parsed.Arguments, program.Options).Skip(command.MaxArguments);
                var ignored = string.Join(' ', extra.Select(UsageAdvice.Quote));
                await invocation.NoteAsync($"ignoring {ignored}, because the usage is \"{$"{path} {command.Arguments}".TrimEnd()}\".");
            }

            return await command.Action!(invocation, cancel);
        }

        if (command.Before is not null && await command.Before(invocation, cancel) is { } code)
            return code;
        if (parsed.Arguments.Count == 0)
        {
            if (command.Action is not null)
                return await command.Action(invocation, cancel);
            await WriteHelpAsync(channels, Help.ForGroup(path, command));
            return 0;
        }

        var name = parsed.Arguments[0];
        if (Help.HelpCommand.Is(name))
        {
            var topic = parsed.Arguments.ElementAtOrDefault(1);
            return await HelpAsync(topic, command.Subcommands, path, () => Help.OfGroupAsProgram(path, command, program.VersionText), channels);
        }

        if (command.Subcommands.FirstOrDefault(sub => sub.Is(name)) is { } found)
            return await RunCommandAsync(program, found, path + " " + found.Name, parsed.Arguments[1..], invocation, cancel);
        return await NoTopicAsync(name, path, command.Subcommands, channels, program.AdviseOnFormer?.Invoke([.. Words(program, path), name]));
    }

    /// <summary>Returns the advice on an unknown option: where it belongs now, or what has replaced it.</summary>
    private static string? Advise(CommandLineApplication program, string path, List<string> arguments, int index, string name)
    {
        if (program.Options.FirstOrDefault(option => option.Names.Contains(name)) is not { } general)
            return program.AdviseOnFormer?.Invoke([.. Words(program, path), name]);
        var length = general.Kind == OptionKind.Boolean || arguments[index].Contains('=', StringComparison.Ordinal) ? 1 : 2;
        IEnumerable<string> words =
            [program.Name, .. arguments.Skip(index).Take(length), .. Words(program, path), .. arguments.Take(index), .. arguments.Skip(index + length)];
        return $"it goes before the command: {string.Join(' ', words.Select(UsageAdvice.Quote))}";
    }

    private static string[] Words(CommandLineApplication program, string path) => path[program.Name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private static string DescribeUnknown(ParsedOptions parsed, string path, IReadOnlyList<Option> options)
    {
        var name = parsed.Unknown!.Value.Name;
        var typed = UsageAdvice.IsShortOptions(name, options) ? "-" + name : UsageAdvice.Dash(name);
        return $"{typed} is not an option of \"{path}\". {UsageAdvice.ForOption(name, path, options)}";
    }

    private static async Task<int> RejectAsync(string option, string advice, StandardStreams channels)
    {
        await FailAsync(channels, $"{option} is not an option here: {advice}");
        return Failure;
    }

    private static async Task FailAsync(StandardStreams channels, string text)
    {
        await channels.Output.FlushAsync(CancellationToken.None);
        await channels.Error.WriteAsync($"error: {TerminalText.Escape(SecretText.Hide(text))}\n");
    }

    private static Task WriteHelpAsync(StandardStreams channels, string text) =>
        channels.Output.WriteAsync(HelpWrapper.Wrap(text, channels.OutputWidth ?? HelpWrapper.MaxWidth));

    /// <summary>Prints the help with which v1.1.6 answers a mistake. On a terminal it would only bury the explanation.</summary>
    private static Task WriteHelpForScriptsAsync(StandardStreams channels, string text) =>
        channels.OutputWidth is null ? WriteHelpAsync(channels, text) : Task.CompletedTask;

    private static async Task<int> HelpAsync(
        string? topic, IReadOnlyList<Command> commands, string path, Func<string> overview, StandardStreams channels)
    {
        if (topic is "--help" or "-h")
        {
            await WriteHelpAsync(channels, Help.ForCommand(string.Empty, Help.HelpCommand));
            return 0;
        }

        if (string.IsNullOrEmpty(topic))
        {
            await WriteHelpAsync(channels, overview());
            return 0;
        }

        var found = Help.HelpCommand.Is(topic) ? Help.HelpCommand : commands.FirstOrDefault(command => command.Is(topic));
        if (found is null)
            return await NoTopicAsync(topic, path, commands, channels);
        path = $"{path} {found.Name}";
        await WriteHelpAsync(channels, found.Subcommands.Count > 0 ? Help.ForGroup(path, found) : Help.ForCommand(path, found));
        return 0;
    }

    private static async Task<int> NoTopicAsync(
        string word, string path, IReadOnlyList<Command> commands, StandardStreams channels, string? replacement = null)
    {
        var advice = replacement is null ? ". " + UsageAdvice.ForCommand(word, path, commands) : ": " + replacement;
        await FailAsync(channels, $"\"{word}\" is not a command of \"{path}\"{advice}");
        return UnknownCommand;
    }

    private static bool IsTrue(ParsedOptions parsed, string name) => parsed.Value(name) == "true";
}
