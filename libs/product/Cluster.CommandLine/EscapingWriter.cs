using System.Text;

namespace Cluster.CommandLine;

/// <summary>
/// Writes to a terminal, and spells out the characters that would control it. No command sends escape sequences, so any that gets here
/// came from a name, an error of another peer or a file. Line feeds, carriage returns and tabs pass.
/// </summary>
internal sealed class EscapingWriter(TextWriter terminal) : TextWriter
{
    public override Encoding Encoding => terminal.Encoding;

    public override void Write(char value) => terminal.Write(Escape(value));

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void Write(string? value) =>
        terminal.Write(value is not null && value.Any(IsUnsafe) ? string.Concat(value.Select(Escape)) : value);

    public override void Flush() => terminal.Flush();

    private static bool IsUnsafe(char c) => c is not ('\n' or '\r' or '\t') && TerminalText.IsUnsafe(c);

    private static string Escape(char c) => IsUnsafe(c) ? TerminalText.Escape(c) : c.ToString();
}
