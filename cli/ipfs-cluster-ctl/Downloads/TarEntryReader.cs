using System.Buffers.Text;
using System.Formats.Tar;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Downloads;

/// <summary>
/// Reads the entries of a tar archive with their exact names. <see cref="TarReader"/> replaces the bytes that are not UTF-8, so such a
/// name is read again from the PAX header, where Kubo puts every name that is not ASCII. Not thread-safe.
/// </summary>
internal sealed class TarEntryReader : IAsyncDisposable
{
    private const int BlockBytes = 512;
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

        // The padding of the previous entry comes first. A record has the form "LENGTH KEY=VALUE\n", and its length counts all of that.
        var blocks = headers.ToArray().AsSpan(headers.Count % BlockBytes);
        var records = blocks.Length > BlockBytes && blocks[TypeOffset] == (byte)TarEntryType.ExtendedAttributes ? blocks[BlockBytes..] : [];
        while (Utf8Parser.TryParse(records, out int length, out var digits) && length > digits + 1 && length <= records.Length)
        {
            var record = records[(digits + 1)..(length - 1)];
            if (record.StartsWith(key))
                return FileNameText.FromBytes(record[key.Length..]);
            records = records[length..];
        }

        return text;
    }

    private sealed class RecordingStream(Stream inner) : ObservingStream(inner)
    {
        public List<byte>? Recorded { get; set; }

        protected override void OnRead(ReadOnlySpan<byte> data)
        {
            Recorded?.AddRange(data);
            if (Recorded?.Count > MaxHeaderBytes)
                throw new InvalidDataException("the peer sent an invalid archive: a header is larger than 1 MiB");
        }
    }
}
