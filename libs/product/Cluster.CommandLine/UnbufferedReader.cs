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
}
