using System.IO.Pipelines;
using System.Text;

namespace Cluster.Model;

/// <summary>Decodes text files as editors and shells save them: in UTF-8, or in the encoding that a byte order mark names.</summary>
public static class TextFileDecoder
{
    // The usual U+FFFD would not do as the mark of an undecodable byte, because a valid name may have it.
    private const char Undecodable = '\u0001';

    private static readonly Encoding Utf8 =
        Encoding.GetEncoding("utf-8", EncoderFallback.ReplacementFallback, new DecoderReplacementFallback($"{Undecodable}"));

    /// <summary>Decodes the content of a file.</summary>
    /// <exception cref="FormatException">It has another encoding, for example Windows-1252. The message names the line.</exception>
    public static string Decode(ReadOnlySpan<byte> content)
    {
        var text = DecodeUnchecked(content);
        ThrowIfGarbled(text, firstLine: 1);
        return text;
    }

    /// <summary>Decodes a file whose caller judges each line by <see cref="IsGarbled"/>.</summary>
    public static string DecodeUnchecked(ReadOnlySpan<byte> content)
    {
        using var reader = Open(new MemoryStream(content.ToArray()));
        return reader.ReadToEnd();
    }

    /// <summary>Returns whether a text has come from another encoding. UTF-16 without a byte order mark shows as NULs.</summary>
    public static bool IsGarbled(ReadOnlySpan<char> text) => text.ContainsAny('\0', Undecodable);

    /// <summary>Returns a stream's text as UTF-8. Its asynchronous reads throw as <see cref="Decode"/> does.</summary>
    public static async Task<Stream> ToUtf8Async(Stream input, CancellationToken cancellationToken)
    {
        // A StreamReader finds the byte order mark only in its first read, which a pipe may cut short.
        var buffered = PipeReader.Create(input, new(bufferSize: 16 << 10, leaveOpen: true));
        buffered.AdvanceTo((await buffered.ReadAtLeastAsync(4, cancellationToken)).Buffer.Start);
        return new Utf8Stream(Open(buffered.AsStream()));
    }

    private static StreamReader Open(Stream input) => new(input, Utf8, detectEncodingFromByteOrderMarks: true, 16 << 10);

    private static void ThrowIfGarbled(ReadOnlySpan<char> text, long firstLine)
    {
        if (text.IndexOfAny('\0', Undecodable) is not (>= 0 and var index))
            return;
        var line = firstLine + text[..index].Count('\n');
        throw new FormatException(FormattableString.Invariant($"line {line} is not UTF-8 text: save the file as UTF-8"));
    }

    private sealed class Utf8Stream(StreamReader reader) : Stream
    {
        private readonly Encoder _encoder = Encoding.UTF8.GetEncoder();
        private readonly char[] _text = new char[16 << 10];
        private readonly byte[] _bytes = new byte[Encoding.UTF8.GetMaxByteCount(16 << 10)];
        private ReadOnlyMemory<byte> _pending;
        private long _line = 1;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            while (_pending.IsEmpty && await reader.ReadAsync(_text, cancellationToken) is > 0 and var length)
            {
                var text = _text.AsSpan(0, length);
                ThrowIfGarbled(text, _line);
                _line += text.Count('\n');
                _pending = _bytes.AsMemory(0, _encoder.GetBytes(text, _bytes, flush: false));
            }

            var count = Math.Min(buffer.Length, _pending.Length);
            _pending[..count].CopyTo(buffer);
            _pending = _pending[count..];
            return count;
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Flush() => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                reader.Dispose();
            base.Dispose(disposing);
        }
    }
}
