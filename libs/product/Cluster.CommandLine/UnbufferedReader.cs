namespace Cluster.CommandLine;

/// <summary>
/// Reads answers byte by byte, so that the data after an answer stays in the stream: <c>(echo y; cat state.json) | program</c>. For short ASCII
/// answers; other bytes are read as Latin-1.
/// </summary>
internal sealed class UnbufferedReader(Stream input) : TextReader
{
    public override int Read()
    {
        Span<byte> one = stackalloc byte[1];
        return input.Read(one) == 1 ? one[0] : -1;
    }

    /// <summary>The read cannot be cancelled, so Ctrl-C at a question leaves the thread behind.</summary>
    public override ValueTask<string?> ReadLineAsync(CancellationToken cancellationToken) =>
        new(Task.Run(ReadLine, cancellationToken).WaitAsync(cancellationToken));
}
