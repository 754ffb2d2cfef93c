using System.Buffers;
using System.Text;
using Ipld;
using Microsoft.Net.Http.Headers;

namespace Cluster.Gateway.Adder;

/// <summary>An invalid or truncated multipart body.</summary>
public sealed class MultipartException : Exception
{
    /// <summary>Creates an error with the text for the client.</summary>
    public MultipartException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an error without a text.</summary>
    public MultipartException()
    {
    }

    /// <summary>Creates an error with its cause.</summary>
    public MultipartException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>Whether the body ends before its closing boundary.</summary>
    public bool IsTruncated { get; init; }

    /// <summary>The text for the public API, which need not keep the wording of v1.1.6.</summary>
    public string PlainMessage => IsTruncated ? "the upload ended before the last boundary of its form: send it again, whole" : Message;
}

/// <summary>Reads the parts of a multipart body while it is received, in bounded memory.</summary>
public sealed class MultipartReader : IDisposable
{
    /// <summary>Maximum size of the headers of a part.</summary>
    public const int MaxHeaderBytes = 64 * 1024;

    /// <summary>Maximum length of a boundary according to RFC 2046.</summary>
    public const int MaxBoundaryLength = 70;

    private const int BufferSize = 256 * 1024;

    // Smaller reads go through the buffer, because each read of the source has a cost.
    private const int MinDirectRead = 4096;
    private const string Truncated = "multipart: NextPart: EOF";

    private readonly Stream _source;
    private readonly byte[] _delimiter;
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
    private int _start;
    private int _end;
    private bool _ended;
    private bool _closed;
    private bool _atFirst = true;
    private PartBody? _current;

    /// <summary>Creates a reader.</summary>
    /// <param name="source">The body.</param>
    /// <param name="boundary">The unquoted boundary of the content type.</param>
    public MultipartReader(Stream source, string boundary)
    {
        _source = source;
        _delimiter = Encoding.UTF8.GetBytes($"\r\n--{boundary}");
    }

    /// <summary>Called whenever the reader has used up what it had received, and before it reads the body again.</summary>
    public Func<CancellationToken, ValueTask>? BeforeRead { get; init; }

    /// <summary>Finds the boundary in a Content-Type header.</summary>
    /// <param name="contentType">The header; may be missing.</param>
    /// <param name="boundary">The boundary.</param>
    /// <param name="error">Error text of v1.1.6.</param>
    public static bool TryGetBoundary(string? contentType, out string boundary, out string error)
    {
        boundary = error = "";
        if (!MediaTypeHeaderValue.TryParse(contentType, out MediaTypeHeaderValue? type) ||
            !(type.MediaType.Equals("multipart/form-data", StringComparison.OrdinalIgnoreCase) ||
              type.MediaType.Equals("multipart/mixed", StringComparison.OrdinalIgnoreCase)))
        {
            error = "request Content-Type isn't multipart/form-data";
            return false;
        }

        boundary = HeaderUtilities.RemoveQuotes(type.Boundary).ToString();
        if (boundary.Length is > 0 and <= MaxBoundaryLength) return true;
        error = boundary.Length == 0 ? "no multipart boundary param in Content-Type" : "multipart: boundary is too long";
        return false;
    }

    /// <summary>Returns the next part, or null after the last one. Unread content of the previous part is skipped.</summary>
    /// <exception cref="MultipartException">The body is truncated, or the headers of a part are invalid.</exception>
    public async ValueTask<MultipartPart?> NextAsync(CancellationToken cancellationToken)
    {
        if (_current is not null) await _current.SkipAsync(cancellationToken);
        if (_closed) return null;
        if (_atFirst && !await SkipPreambleAsync(cancellationToken)) return null;
        Dictionary<string, string> headers = await ReadHeadersAsync(cancellationToken);
        _current = new PartBody(this);
        return new MultipartPart(headers, _current);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_buffer.Length == 0) return;
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
        _ended = _closed = true;
        _start = _end = 0;
    }

    private ReadOnlySpan<byte> Pending => _buffer.AsSpan(_start, _end - _start);

    private async ValueTask<int> ReadSourceAsync(Memory<byte> target, CancellationToken cancellationToken)
    {
        if (BeforeRead is not null) await BeforeRead(cancellationToken);
        return await _source.ReadAsync(target, cancellationToken);
    }

    private async ValueTask<bool> FillAsync(CancellationToken cancellationToken)
    {
        if (_ended) return false;
        if (_start > 0 && (_start == _end || _end == _buffer.Length))
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            _end -= _start;
            _start = 0;
        }

        int read = await ReadSourceAsync(_buffer.AsMemory(_end), cancellationToken);
        _ended = read == 0;
        _end += read;
        return !_ended;
    }

    /// <summary>Skips the line of the first boundary. Returns false if it is the closing one.</summary>
    private async ValueTask<bool> SkipPreambleAsync(CancellationToken cancellationToken)
    {
        _atFirst = false;
        while (true)
        {
            // The first boundary may be at the start of the body, without a line end before it.
            int line = Pending.IndexOf((byte)'\n');
            if (line < 0)
            {
                if (_end - _start > BufferSize / 2) _start = _end - _delimiter.Length;
                if (!await FillAsync(cancellationToken))
                {
                    if (IsBoundaryLine(Pending, out bool closing) && closing) return !(_closed = true);
                    throw new MultipartException(Truncated) { IsTruncated = true };
                }

                continue;
            }

            bool found = IsBoundaryLine(Pending[..line], out bool last);
            _start += line + 1;
            if (!found) continue;
            if (last) _closed = true;
            return !last;
        }
    }

    private bool IsBoundaryLine(ReadOnlySpan<byte> line, out bool closing)
    {
        closing = false;
        ReadOnlySpan<byte> dashBoundary = _delimiter.AsSpan(2);
        if (!line.StartsWith(dashBoundary)) return false;
        ReadOnlySpan<byte> rest = line[dashBoundary.Length..];
        closing = rest.StartsWith("--"u8);
        return (closing ? rest[2..] : rest).Trim(" \t\r\n"u8).IsEmpty;
    }

    private async ValueTask<Dictionary<string, string>> ReadHeadersAsync(CancellationToken cancellationToken)
    {
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        string? last = null;
        int size = 0;
        while (true)
        {
            int length = Pending.IndexOf((byte)'\n');
            if (length < 0)
            {
                if (size + _end - _start > MaxHeaderBytes) throw new MultipartException("multipart: message too large");
                if (!await FillAsync(cancellationToken))
                    throw new MultipartException(Truncated) { IsTruncated = true };
                continue;
            }

            string line = FileNameText.FromBytes(Pending[..length]).TrimEnd('\r');
            _start += length + 1;
            size += length + 1;
            if (size > MaxHeaderBytes) throw new MultipartException("multipart: message too large");
            if (line.Length == 0) return headers;
            if (line[0] is ' ' or '\t' && last is not null)
            {
                headers[last] += " " + line.Trim();
                continue;
            }

            int colon = line.IndexOf(':', StringComparison.Ordinal);
            if (colon <= 0) throw new MultipartException($"malformed MIME header line: {line}");
            last = line[..colon].TrimEnd();
            headers.TryAdd(last, line[(colon + 1)..].Trim());
        }
    }

    /// <summary>The content of a part, which ends at the delimiter.</summary>
    private sealed class PartBody(MultipartReader owner) : Stream
    {
        private bool _done;
        private bool _begun;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public async ValueTask SkipAsync(CancellationToken cancellationToken)
        {
            while (!_done)
            {
                int available = await AvailableAsync(cancellationToken);
                owner._start += available;
            }
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> destination, CancellationToken cancellationToken = default)
        {
            if (destination.IsEmpty) return 0;
            if (_begun && !_done && owner._start == owner._end && destination.Length >= MinDirectRead)
            {
                int direct = await ReadDirectAsync(destination, cancellationToken);
                if (direct > 0) return direct;
            }

            int available = await AvailableAsync(cancellationToken);
            int count = Math.Min(available, destination.Length);
            owner._buffer.AsSpan(owner._start, count).CopyTo(destination.Span);
            owner._start += count;
            return count;
        }

        /// <summary>Reads content into the destination without a copy. What may be a delimiter is put back, for <see cref="AvailableAsync"/> to decide.</summary>
        private async ValueTask<int> ReadDirectAsync(Memory<byte> destination, CancellationToken cancellationToken)
        {
            if (owner._ended) return 0;
            Memory<byte> target = destination[..Math.Min(destination.Length, owner._buffer.Length)];
            int read = await owner.ReadSourceAsync(target, cancellationToken);
            owner._ended = read == 0;
            int content = FindContentEnd(target.Span[..read], owner._delimiter);
            target.Span[content..read].CopyTo(owner._buffer);
            owner._start = 0;
            owner._end = read - content;
            return content;
        }

        /// <summary>Returns the position of the first delimiter, or of its start at the end of the data.</summary>
        private static int FindContentEnd(ReadOnlySpan<byte> data, ReadOnlySpan<byte> delimiter)
        {
            int found = data.IndexOf(delimiter);
            if (found >= 0) return found;
            for (int tail = Math.Min(data.Length, delimiter.Length - 1); tail > 0; tail--)
                if (delimiter.StartsWith(data[^tail..])) return data.Length - tail;
            return data.Length;
        }

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException("only asynchronous reads");

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        private async ValueTask<int> AvailableAsync(CancellationToken cancellationToken)
        {
            while (!_done)
            {
                (int count, bool needsMore) = FindPartEnd();
                if (count > 0 || _done) return count;
                if (needsMore && !await owner.FillAsync(cancellationToken))
                {
                    // At the end of the body only the closing boundary is valid, with or without a line end.
                    if (TryEndAtEof()) return 0;
                    throw new MultipartException(Truncated) { IsTruncated = true };
                }
            }

            return 0;
        }

        private (int Count, bool NeedsMore) FindPartEnd()
        {
            ReadOnlySpan<byte> pending = owner.Pending;
            ReadOnlySpan<byte> delimiter = owner._delimiter;
            if (!_begun)
            {
                // The part is empty: its boundary directly follows the line end of the headers.
                ReadOnlySpan<byte> dashBoundary = delimiter[2..];
                if (pending.Length < dashBoundary.Length && dashBoundary.StartsWith(pending) && !owner._ended) return (0, true);
                if (pending.StartsWith(dashBoundary))
                {
                    bool? verdict = TryEnd(pending, dashBoundary.Length);
                    if (verdict is null) return (0, true);
                    if (verdict.Value) return (0, false);
                }

                _begun = pending.Length > 0 || owner._ended;
            }

            int from = 0;
            while (true)
            {
                int found = pending[from..].IndexOf(delimiter);
                if (found < 0) break;
                found += from;
                if (found > 0)
                {
                    bool? later = Classify(pending[(found + delimiter.Length)..], out _, out _);
                    if (later != false) return (found, false);
                    from = found + delimiter.Length;
                    continue;
                }

                bool? verdict = TryEnd(pending, delimiter.Length);
                if (verdict is null) return (0, true);
                if (verdict.Value) return (0, false);
                from = delimiter.Length;
            }

            // Full delimiters in the data were content; its end may be the start of another one.
            return (from + FindContentEnd(pending[from..], delimiter), true);
        }

        /// <summary>Completes the part if the data starts with a boundary. Returns null if more data is required to decide.</summary>
        private bool? TryEnd(ReadOnlySpan<byte> pending, int length)
        {
            bool? boundary = Classify(pending[length..], out int rest, out bool closing);
            if (boundary != true) return boundary;
            owner._start += length + rest;
            owner._closed = closing;
            _done = true;
            return true;
        }

        private bool TryEndAtEof()
        {
            ReadOnlySpan<byte> pending = owner.Pending;
            ReadOnlySpan<byte> delimiter = owner._delimiter;
            int skip = pending.StartsWith(delimiter) ? delimiter.Length : !_begun && pending.StartsWith(delimiter[2..]) ? delimiter.Length - 2 : -1;
            if (skip < 0 || !pending[skip..].StartsWith("--"u8)) return false;
            owner._start = owner._end;
            owner._closed = _done = true;
            return true;
        }

        /// <summary>
        /// Checks the rest of the line after a boundary. Returns true for a boundary, false for content that only looks like one, and null
        /// if the line is incomplete.
        /// </summary>
        private static bool? Classify(ReadOnlySpan<byte> after, out int length, out bool closing)
        {
            length = 0;
            closing = false;
            if (after.IsEmpty) return null;
            if (after[0] == '-')
            {
                if (after.Length < 2) return null;
                if (after[1] != '-') return false;
                closing = true;
                length = 2;
                return true;
            }

            int line = after.IndexOf((byte)'\n');
            ReadOnlySpan<byte> padding = line < 0 ? after : after[..line];
            if (padding.IndexOfAnyExcept(" \t\r"u8) >= 0) return false;
            if (line < 0) return padding.Length > 128 ? false : null;
            length = line + 1;
            return true;
        }
    }
}
