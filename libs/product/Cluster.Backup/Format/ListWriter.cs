using System.IO.Compression;

namespace Cluster.Backup;

/// <summary>Writes lines to the files in <c>lists/</c>.</summary>
internal sealed class ListWriter(IBackupStore store) : IDisposable
{
    /// <summary>The limit for a compressed file.</summary>
    public const int MaxSize = 16 << 20;

    private const int MaxLines = 100_000;

    private readonly List<ListReference> _lists = [];
    private readonly MemoryStream _compressed = new();
    private BufferedStream? _text;
    private int _lines;

    /// <summary>Adds a line, which has no line end.</summary>
    public async ValueTask AddAsync(ReadOnlyMemory<byte> line, CancellationToken cancellationToken)
    {
        _text ??= new BufferedStream(new GZipStream(_compressed, CompressionLevel.Optimal, leaveOpen: true), 64 << 10);
        _text.Write(line.Span);
        _text.WriteByte((byte)'\n');
        if (++_lines == MaxLines || _compressed.Length >= MaxSize / 4)
            await CloseListAsync(cancellationToken);
    }

    /// <summary>Writes the last file and returns all.</summary>
    public async Task<IReadOnlyList<ListReference>> FinishAsync(CancellationToken cancellationToken)
    {
        await CloseListAsync(cancellationToken);
        return _lists;
    }

    public void Dispose()
    {
        _text?.Dispose();
        _compressed.Dispose();
    }

    private async Task CloseListAsync(CancellationToken cancellationToken)
    {
        if (_text is null)
            return;
        await _text.DisposeAsync();
        (_text, _lines) = (null, 0);
        var bytes = _compressed.GetBuffer().AsMemory(0, (int)_compressed.Length);
        var list = new ListReference(FileNames.Hash(bytes.Span), bytes.Length);

        // Even asking an encrypted location for this name would reveal the hash of the plain list.
        if (store.IsEncrypted || await ListReader.TryReadAsync(store, list, cancellationToken) is null)
            list = list with { Hash = await store.WriteHashedAsync(FileNames.List, bytes, cancellationToken) };
        _lists.Add(list);
        _compressed.SetLength(0);
    }
}
