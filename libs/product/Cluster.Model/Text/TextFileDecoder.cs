using System.Text;

namespace Cluster.Model;

/// <summary>
/// Decodes text files as editors and shells save them: UTF-8, UTF-16 or UTF-32, with or without a byte order mark. Without one, the zero bytes of the first
/// character tell the encoding, because these files begin with an ASCII character.
/// </summary>
public static class TextFileDecoder
{
    /// <summary>Number of bytes that determine the encoding.</summary>
    private const int HeadSize = 4;

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Decodes the content of a file.</summary>
    /// <exception cref="FormatException">It has another encoding, for example Windows-1252. The message names the line.</exception>
    public static string Decode(ReadOnlySpan<byte> content)
    {
        var (encoding, mark) = Detect(content);
        content = content[mark..];
        try
        {
            return encoding.GetString(content);
        }
        catch (DecoderFallbackException error)
        {
            var line = 1 + content[..Math.Clamp(error.Index, 0, content.Length)].Count((byte)'\n');
            throw new FormatException($"line {line} is not {(encoding is UTF8Encoding ? "UTF-8" : "Unicode")} text: save the file as UTF-8", error);
        }
    }

    /// <summary>Returns the UTF-8 text of a stream without its byte order mark. Invalid UTF-8 is passed on, for the caller to check.</summary>
    public static async Task<Stream> ToUtf8Async(Stream input, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(input);
        var head = new byte[HeadSize];
        var count = await input.ReadAtLeastAsync(head, HeadSize, throwOnEndOfStream: false, cancellationToken);
        var (encoding, mark) = Detect(head.AsSpan(0, count));
        var rest = new PrefixedStream(head.AsMemory(mark, count - mark), input);
        if (encoding is UTF8Encoding)
            return rest;
        var decoder = (Encoding)encoding.Clone();
        decoder.DecoderFallback = DecoderFallback.ReplacementFallback;
        return Encoding.CreateTranscodingStream(rest, decoder, Utf8);
    }

    private static (Encoding Encoding, int Mark) Detect(ReadOnlySpan<byte> text) => text switch
    {
        [0xEF, 0xBB, 0xBF, ..] => (Utf8, 3),
        [0xFF, 0xFE, 0, 0, ..] => (new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true), 4),
        [0, 0, 0xFE, 0xFF, ..] => (new UTF32Encoding(bigEndian: true, byteOrderMark: false, throwOnInvalidCharacters: true), 4),
        [0xFF, 0xFE, ..] => (new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true), 2),
        [0xFE, 0xFF, ..] => (new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true), 2),
        [not 0, 0, 0, 0, ..] => (new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true), 0),
        [0, 0, 0, not 0, ..] => (new UTF32Encoding(bigEndian: true, byteOrderMark: false, throwOnInvalidCharacters: true), 0),
        [not 0, 0, ..] => (new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true), 0),
        [0, not 0, ..] => (new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true), 0),
        _ => (Utf8, 0),
    };

    /// <summary>Bytes that have been read already, and then the rest of a stream.</summary>
    private sealed class PrefixedStream(ReadOnlyMemory<byte> head, Stream rest) : Stream
    {
        private ReadOnlyMemory<byte> _head = head;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override int Read(Span<byte> buffer) => TryReadHead(buffer, out var count) ? count : rest.Read(buffer);

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            TryReadHead(buffer.Span, out var count) ? new ValueTask<int>(count) : rest.ReadAsync(buffer, cancellationToken);

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        private bool TryReadHead(Span<byte> buffer, out int count)
        {
            count = Math.Min(buffer.Length, _head.Length);
            _head.Span[..count].CopyTo(buffer);
            _head = _head[count..];
            return count > 0;
        }
    }
}
