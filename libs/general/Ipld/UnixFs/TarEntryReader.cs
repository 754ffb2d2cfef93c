using System.Buffers.Text;
using System.Formats.Tar;
using System.Runtime.InteropServices;

namespace Ipld;

/// <summary>
/// Reads the entries of a tar archive with their exact names. <see cref="TarReader"/> replaces the bytes that are not UTF-8, so such a
/// name is read again from the PAX header, where Kubo puts every name that is not ASCII. It also rejects a line feed in a name,
/// so it gets such a byte in its place. Not thread-safe.
/// </summary>
public sealed class TarEntryReader : IAsyncDisposable
{
    private const int BlockBytes = 512;
    private const int SizeOffset = 124;
    private const int SizeBytes = 12;
    private const int TypeOffset = 156;
    private const int MaxHeaderBytes = 1 << 20;

    private readonly RecordingStream _input;
    private readonly TarReader _reader;

    public TarEntryReader(Stream archive)
    {
        _input = new(archive);
        _reader = new(_input, leaveOpen: true);
    }

    /// <summary>Returns the next entry, with its name and link target as <see cref="FileNameText"/> writes them; null at the end.</summary>
    /// <exception cref="InvalidDataException">The archive is invalid.</exception>
    public async Task<(TarEntry Entry, string Name, string LinkName)?> ReadAsync(CancellationToken cancellationToken)
    {
        var headers = _input.Recorded = [];
        try
        {
            return await _reader.GetNextEntryAsync(copyData: false, cancellationToken) is { } entry
                ? (entry, Restore(entry.Name, "path="u8, headers), Restore(entry.LinkName, "linkpath="u8, headers))
                : null;
        }
        catch (Exception error) when (error is FormatException or OverflowException or ArgumentException or InvalidOperationException
            or NotSupportedException)
        {
            throw new InvalidDataException("the peer sent an invalid archive: " + error.Message, error);
        }
        finally
        {
            _input.Recorded = null;
        }
    }

    public ValueTask DisposeAsync() => _reader.DisposeAsync();

    private static string Restore(string text, ReadOnlySpan<byte> key, List<byte> headers)
    {
        if (!text.Contains('\uFFFD', StringComparison.Ordinal))
            return text;

        // The padding of the previous entry comes first.
        var blocks = headers.ToArray()[(headers.Count % BlockBytes)..];
        foreach (var (start, end) in ListRecords(blocks))
        {
            if (end <= blocks.Length && blocks.AsSpan(start..end).StartsWith(key))
                return FileNameText.FromBytes(blocks.AsSpan((start + key.Length)..end));
        }

        return text;
    }

    /// <summary>Lists the places of "KEY=VALUE" in the beginning of an entry. The last one may end beyond the given bytes.</summary>
    private static List<(int Start, int End)> ListRecords(ReadOnlySpan<byte> blocks)
    {
        List<(int, int)> records = [];
        if (blocks.Length <= BlockBytes || blocks[TypeOffset] != (byte)TarEntryType.ExtendedAttributes)
            return records;
        var size = 0L;
        foreach (var digit in blocks.Slice(SizeOffset, SizeBytes))
            size = digit is >= (byte)'0' and <= (byte)'7' ? (size * 8) + (digit - '0') : size;

        // A record has the form "LENGTH KEY=VALUE\n", and its length counts all of that.
        var offset = BlockBytes;
        var end = BlockBytes + Math.Min(size, MaxHeaderBytes);
        while (offset < blocks.Length && Utf8Parser.TryParse(blocks[offset..], out int length, out var digits)
            && length > digits + 1 && length <= end - offset)
        {
            records.Add((offset + digits + 1, offset + length - 1));
            offset += length;
        }

        return records;
    }

    private sealed class RecordingStream(Stream inner) : ObservingStream(inner)
    {
        private const byte NotUtf8 = 0xff;

        private long _position;

        public List<byte>? Recorded { get; set; }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var read = await base.ReadAsync(buffer, cancellationToken);
            if (Recorded is { } recorded && buffer.Span[..read].Contains((byte)'\n'))
                MaskLineFeeds(buffer.Span[..read], recorded);
            return read;
        }

        protected override void OnRead(ReadOnlySpan<byte> data)
        {
            _position += data.Length;
            Recorded?.AddRange(data);
            if (Recorded?.Count > MaxHeaderBytes)
                throw new InvalidDataException("the peer sent an invalid archive: a header is larger than 1 MiB");
        }

        /// <summary>Replaces the line feeds inside of records in the bytes that were read last.</summary>
        private void MaskLineFeeds(Span<byte> latest, List<byte> recorded)
        {
            var padding = (int)((recorded.Count - _position) & (BlockBytes - 1));
            var blocks = CollectionsMarshal.AsSpan(recorded)[Math.Min(padding, recorded.Count)..];
            var first = blocks.Length - latest.Length;
            foreach (var (start, end) in ListRecords(blocks))
            {
                var from = Math.Clamp(start - first, 0, latest.Length);
                var to = Math.Clamp(end - first, 0, latest.Length);
                latest[from..to].Replace((byte)'\n', NotUtf8);
            }
        }
    }
}
