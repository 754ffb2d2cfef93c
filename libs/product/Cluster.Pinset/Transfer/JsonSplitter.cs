using System.Buffers;
using Cluster.Model;

namespace Cluster.Pinset.Transfer;

/// <summary>Splits a stream into JSON values, separated by white space or nothing. Errors have Go's wording.</summary>
internal sealed class JsonSplitter(Stream input, int maxValueBytes)
{
    private static readonly SearchValues<byte> StringStops = SearchValues.Create("\"\\\r\n"u8);

    private byte[] _buffer = new byte[64 << 10];
    private int _start;
    private int _end;
    private bool _inputEnded;
    private Scan _scan;

    /// <summary>The line, from 1, in which the latest value begins.</summary>
    internal long Line => _scan.LineBreaksBefore + 1;

    /// <summary>The next value, valid until the next call; null at the end of the stream.</summary>
    internal async ValueTask<ReadOnlyMemory<byte>?> NextAsync(CancellationToken cancellationToken)
    {
        _scan = new Scan { LineBreaks = _scan.LineBreaks };
        var at = 0;
        while (true)
        {
            if (_scan.Advance(_buffer.AsSpan(_start, _end - _start), ref at))
            {
                var value = _buffer.AsMemory(_start + _scan.Begin, at - _scan.Begin);
                _start += at;
                return value;
            }

            if (_inputEnded)
                return Last(_scan, at);
            await FillAsync(cancellationToken);
        }
    }

    private ReadOnlyMemory<byte>? Last(Scan scan, int at)
    {
        if (!scan.Started)
            return null;
        var rest = _buffer.AsMemory(_start + scan.Begin, _end - _start - scan.Begin);
        _start += at;
        if (scan.Depth == 0 && !scan.InString)
            return rest; // a literal or number at the very end
        var complaint = GoJsonSyntax.GetError(rest.Span);
        throw new FormatException(complaint is null or "unexpected end of JSON input" ? "unexpected EOF" : complaint);
    }

    private async ValueTask FillAsync(CancellationToken cancellationToken)
    {
        if (_start > 0)
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            _end -= _start;
            _start = 0;
        }

        if (_end == _buffer.Length)
        {
            if (_buffer.Length >= maxValueBytes)
                throw new FormatException($"an entry is longer than {maxValueBytes} bytes");
            Array.Resize(ref _buffer, (int)Math.Min((long)_buffer.Length * 2, maxValueBytes));
        }

        var read = await input.ReadAsync(_buffer.AsMemory(_end), cancellationToken);
        _inputEnded = read == 0;
        _end += read;
    }

    /// <summary>Finds the end of a value; continues where it stopped when more data is available.</summary>
    private struct Scan
    {
        private bool _escaped;
        private bool _bare;

        public long LineBreaks { get; set; }

        public long LineBreaksBefore { get; private set; }

        public int Begin { get; private set; }

        public bool Started { get; private set; }

        public int Depth { get; private set; }

        public bool InString { get; private set; }

        public bool Advance(ReadOnlySpan<byte> text, ref int at)
        {
            for (; at < text.Length; at++)
            {
                if (InString && !_escaped)
                    at += text[at..].IndexOfAny(StringStops) is >= 0 and var plain ? plain : text.Length - at - 1;
                var octet = text[at];
                // The line break that ends a bare value is scanned again with the next value.
                if (!_bare && (octet == '\r' || (octet == '\n' && (at == 0 || text[at - 1] != '\r'))))
                    LineBreaks++;
                if (!Started)
                {
                    if (IsSpace(octet))
                        continue;
                    Started = true;
                    Begin = at;
                    LineBreaksBefore = LineBreaks;
                    _bare = octet is not ((byte)'{' or (byte)'[' or (byte)'"');
                }

                if (_bare)
                {
                    if (at > Begin && (IsSpace(octet) || octet is (byte)'{' or (byte)'[' or (byte)'"'))
                        return true;
                }
                else if (Closes(octet))
                {
                    at++;
                    return true;
                }
            }

            return false;
        }

        private static bool IsSpace(byte octet) => octet is (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n';

        private bool Closes(byte octet)
        {
            if (InString)
            {
                if (_escaped)
                    _escaped = false;
                else if (octet == '\\')
                    _escaped = true;
                else if (octet == '"')
                    InString = false;
                return !InString && Depth == 0;
            }

            switch (octet)
            {
                case (byte)'"':
                    InString = true;
                    return false;
                case (byte)'{' or (byte)'[':
                    Depth++;
                    return false;
                case (byte)'}' or (byte)']':
                    return --Depth == 0;
                default:
                    return false;
            }
        }
    }
}
