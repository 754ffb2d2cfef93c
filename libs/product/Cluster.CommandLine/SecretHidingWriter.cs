using System.Text;

namespace Cluster.CommandLine;

/// <summary>
/// Hides the secrets of one command line in all messages, so that no command has to think of it. Other secrets pass, because a command may
/// have been asked to print one. A secret is only recognized within a single write.
/// </summary>
internal sealed class SecretHidingWriter : TextWriter
{
    private readonly TextWriter _inner;
    private readonly (string Secret, string Shown)[] _secrets;

    private SecretHidingWriter(TextWriter inner, (string, string)[] secrets) => (_inner, _secrets) = (inner, secrets);

    public override Encoding Encoding => _inner.Encoding;

    /// <summary>Returns the writer itself if no argument looks like a secret.</summary>
    public static TextWriter Wrap(TextWriter writer, IEnumerable<string> arguments) =>
        arguments.SelectMany(SecretText.Find).ToArray() is { Length: > 0 } secrets ? new SecretHidingWriter(writer, secrets) : writer;

    public override void Write(char value) => _inner.Write(value);

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void Write(string? value) => _inner.Write(
        _secrets.Aggregate(value, static (text, each) => text?.Replace(each.Secret, each.Shown, StringComparison.OrdinalIgnoreCase)));

    public override void Flush() => _inner.Flush();
}
