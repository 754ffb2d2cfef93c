namespace Cluster.Backup;

/// <summary>
/// Reads blocks with links. Walks jump between them, so each of their packs is fetched once, into a temporary file. Not thread-safe.
/// </summary>
internal sealed class NodeReader(string folder, FileCache files) : IDisposable
{
    private readonly Dictionary<Pack, (long Start, int Length)> _places = [];
    private ScratchFile? _file;
    private byte[] _buffer = [];

    /// <summary>The pack that is being filled, with its buffer.</summary>
    public (Pack Pack, byte[] Bytes)? OpenPack { get; set; }

    public void Add(Pack pack, ReadOnlySpan<byte> bytes)
    {
        _file ??= new(folder);
        _file.Append(bytes);
        _places[pack] = (_file.Length - bytes.Length, bytes.Length);
    }

    /// <summary>Returns null if the block is damaged. Its bytes are valid until the next read.</summary>
    public async ValueTask<Block?> ReadAsync(Pack pack, IndexRow row, CancellationToken cancellationToken)
    {
        if (OpenPack is var (open, openBytes) && open == pack)
            return PackFormat.Read(openBytes.AsMemory(row.Offset, row.Length), row);
        if (!_places.ContainsKey(pack))
        {
            var (bytes, isSound) = await files.ReadCachedAsync(pack.File!.Name, pack.File.Size, cancellationToken);
            if (!isSound)
                pack.IsSound = false;
            Add(pack, bytes.Span);
        }

        var (start, length) = _places[pack];
        if (row.Length > length - row.Offset)
            return null;
        if (_buffer.Length < row.Length)
            _buffer = new byte[Math.Max(row.Length, 2 * _buffer.Length)];
        _file!.Read(_buffer.AsSpan(0, row.Length), start + row.Offset);
        return PackFormat.Read(_buffer.AsMemory(0, row.Length), row);
    }

    public void Dispose() => _file?.Dispose();
}
