namespace Cluster.CommandLine;

/// <summary>
/// Prints what a command has to say, also after Ctrl-C. The text may report something that has happened already, such as the secret of a
/// new key, so these writes take no cancellation token.
/// </summary>
public static class Printing
{
    public static Task PrintAsync(this TextWriter writer, string text) => writer.WriteAsync(text, CancellationToken.None);

    public static Task PrintLineAsync(this TextWriter writer, string text) => writer.WriteLineAsync(text, CancellationToken.None);
}
