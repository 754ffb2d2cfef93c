using System.Buffers;

namespace Cluster.Backup;

/// <summary>Cuts a text that arrives in pieces into lines. Its methods throw a <see cref="FormatException"/>.</summary>
internal sealed class LineSplitter
{
    public const int MaxLineLength = 8 << 20;

    private readonly ArrayBufferWriter<byte> _start = new();

    /// <summary>Returns the lines that end in this piece, without their line ends.</summary>
    public IEnumerable<byte[]> Split(ReadOnlyMemory<byte> piece)
    {
        while (!piece.IsEmpty)
        {
            var end = piece.Span.IndexOf((byte)'\n');
            var part = end < 0 ? piece : piece[..end];
            if (_start.WrittenCount + part.Length > MaxLineLength)
                throw new FormatException($"a line has more than {MaxLineLength} bytes");
            _start.Write(part.Span);
            if (end < 0)
                yield break;
            yield return _start.WrittenSpan.ToArray();
            _start.ResetWrittenCount();
            piece = piece[(end + 1)..];
        }
    }

    public void Finish()
    {
        if (_start.WrittenCount > 0)
            throw new FormatException("the last line is cut off");
    }
}
