using System.Globalization;
using Cluster.CommandLine.Platform;
using Cluster.Model;

namespace Cluster.CommandLine;

/// <summary>Input, outputs and environment of a program.</summary>
public sealed record StandardStreams(TextWriter Output, TextWriter Error, TextReader Input, IReadOnlyDictionary<string, string> Environment)
{
    /// <summary>The input as bytes: what <see cref="Input"/> has not read yet.</summary>
    public Stream InputBytes { get; init; } = Stream.Null;

    /// <summary>The output as bytes; flush <see cref="Output"/> before.</summary>
    public Stream OutputBytes { get; init; } = Stream.Null;

    /// <summary>Whether both outputs are a terminal.</summary>
    public bool IsTerminal { get; init; }

    /// <summary>Whether standard error is a terminal, wherever the output goes.</summary>
    public bool IsErrorTerminal { get; init; }

    /// <summary>Whether the input is typed.</summary>
    public bool IsInputTerminal { get; init; }

    /// <summary>The columns of the terminal that shows the output; null if the output goes to a file or a pipe.</summary>
    public int? OutputWidth { get; init; }

    /// <summary>Hides the secrets among the arguments in the output too. Use it where the output has messages rather than data.</summary>
    public StandardStreams HideInOutput(IEnumerable<string> arguments) => this with { Output = SecretHidingWriter.Wrap(Output, arguments) };

    /// <summary>The process's own. Without <paramref name="onBrokenPipe"/>, output that has no reader is only dropped.</summary>
    public static StandardStreams FromConsole(Action? onBrokenPipe = null)
    {
        var environment = new Dictionary<string, string>(
            OperatingSystem.IsWindows() ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);
        foreach (System.Collections.DictionaryEntry variable in System.Environment.GetEnvironmentVariables())
            environment[(string)variable.Key] = (string?)variable.Value ?? string.Empty;
        var (input, output) = (StandardStream.OpenInput(), StandardStream.OpenOutput(onBrokenPipe));
        TextWriter outputWriter = new StreamWriter(output, StandardStream.Utf8, 16 * 1024);
        TextWriter errorWriter = new StreamWriter(StandardStream.OpenError(onBrokenPipe), StandardStream.Utf8, 4096) { AutoFlush = true };
        return new(
            Console.IsOutputRedirected ? outputWriter : new EscapingWriter(outputWriter),
            Console.IsErrorRedirected ? errorWriter : new EscapingWriter(errorWriter),
            new UnbufferedReader(input),
            environment)
        {
            InputBytes = input,
            OutputBytes = output,
            IsTerminal = !Console.IsOutputRedirected && !Console.IsErrorRedirected,
            IsErrorTerminal = !Console.IsErrorRedirected,
            IsInputTerminal = !Console.IsInputRedirected,
            OutputWidth = Console.IsOutputRedirected ? null : GetColumns() is > 0 and var width ? width : HelpWrapper.MaxWidth,
        };

        static int GetColumns() => OperatingSystem.IsWindows() ? Console.WindowWidth : UnixCalls.GetColumns(StandardStream.OutputDescriptor);
    }
}

/// <summary>A command with the options and arguments of this run.</summary>
public sealed class Invocation
{
    private readonly ParsedOptions _own;

    internal Invocation(StandardStreams channels, ParsedOptions own, Invocation? parent, object? state)
    {
        Channels = channels;
        _own = own;
        Parent = parent;
        State = state ?? parent?.State;
    }

    public StandardStreams Channels { get; }

    /// <summary>The invocation of the group or program around this command.</summary>
    public Invocation? Parent { get; }

    public TextWriter Output => Channels.Output;

    public TextWriter Error => Channels.Error;

    /// <summary>The object that <see cref="CommandLineApplication.Before"/> created for the commands.</summary>
    public object? State { get; set; }

    public IReadOnlyList<string> Arguments => _own.Arguments;

    /// <summary>The argument at an index; empty when there is none.</summary>
    public string Argument(int index) => index < Arguments.Count ? Arguments[index] : string.Empty;

    /// <summary>Tells the user on standard error about something that is no error, but may be a surprise.</summary>
    public async Task NoteAsync(string text)
    {
        await Output.FlushAsync(CancellationToken.None);
        await Error.WriteAsync($"note: {TerminalText.Escape(SecretText.Hide(text))}\n");
    }

    /// <summary>Returns standard input for a command that reads it to its end. A user who has piped nothing is told why it waits.</summary>
    public async Task<Stream> OpenInputAsync()
    {
        var end = OperatingSystem.IsWindows() ? "Ctrl-Z on a new line" : "Ctrl-D";
        if (Channels.IsInputTerminal)
            await NoteAsync($"reading from the keyboard, because nothing is piped in. {end} ends the input, and Ctrl-C cancels.");
        return Channels.InputBytes;
    }

    /// <summary>Whether the option was given, on the command line or by its variable.</summary>
    public bool IsGiven(string name) => Find(name).IsGiven(name);

    public string Text(string name) => Find(name).Value(name);

    public IReadOnlyList<string> GetStrings(string name) => Find(name).Values(name);

    public bool Boolean(string name) => GoParse.TryBoolean(Text(name), out var value) && value;

    public int Integer(string name) =>
        GoParse.TryInteger(Text(name), out var value, out _) ? (int)Math.Clamp(value, int.MinValue, int.MaxValue) : 0;

    public GoDuration Duration(string name) => GoDuration.TryParseWithDays(Text(name), out var value) ? value : GoDuration.Zero;

    private ParsedOptions Find(string name)
    {
        for (var here = this; here is not null; here = here.Parent)
        {
            if (here._own.Contains(name))
                return here._own;
        }

        throw new ArgumentException("no such option: " + name, nameof(name));
    }
}
