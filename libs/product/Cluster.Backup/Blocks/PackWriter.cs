namespace Cluster.Backup;

/// <summary>
/// Appends blocks to new packs. Blocks with links get packs of their own, so that a walk need not read the others. A full pack is stored
/// while the next one fills. Not thread-safe.
/// </summary>
internal sealed class PackWriter(BackupContext context, Archive archive, IndexWriter indexWriter) : IAsyncDisposable
{
    private readonly HashSet<string> _written = [];
    private OpenPack? _leaves;
    private OpenPack? _nodes;

    /// <summary>Ends with the buffer of the stored pack, which the next pack can use.</summary>
    private Task<byte[]?> _storing = Task.FromResult<byte[]?>(null);
    private byte[]? _spare;

    /// <summary>The names of the stored packs. It is complete after <see cref="FlushAsync"/>.</summary>
    public IReadOnlySet<string> Written => _written;

    /// <summary>The size of the added blocks in their packs.</summary>
    public long AddedBytes { get; private set; }

    public long AddedBlocks { get; private set; }

    /// <summary>Adds a block, which look-ups find at once.</summary>
    public async ValueTask AddAsync(Block block, CancellationToken cancellationToken)
    {
        var length = PackFormat.Measure(block);
        var open = block.HasLinks ? _nodes : _leaves;
        var limit = block.HasLinks ? context.PackSize / 4 : context.PackSize;
        if (open is not null && (open.Length + length > limit || open.Rows.Count == PackFormat.MaxBlocks
            || context.Clock.GetElapsedTime(open.Since) >= IndexWriter.Interval))
        {
            await CloseAsync(open, cancellationToken);
            open = null;
        }

        open ??= Open(block.HasLinks, Math.Max(limit, PackFormat.Header.Length + length));
        var row = block.ToRow(open.Pack.Number, open.Length, length);
        PackFormat.Write(block, open.Buffer.AsSpan(open.Length));
        open.Length += length;
        open.Rows.Add(row);
        AddedBytes += length;
        AddedBlocks++;
        await archive.Index.AddAsync(row, cancellationToken);
    }

    /// <summary>Stores the open packs, and then their index.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        foreach (var open in new[] { _leaves, _nodes }.OfType<OpenPack>())
            await CloseAsync(open, cancellationToken);
        await _storing;
        await indexWriter.FlushAsync(cancellationToken);
    }

    /// <summary>Waits until nothing is written any more. A run that gets here without a flush is failing already.</summary>
    public async ValueTask DisposeAsync() => await ((Task)_storing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private OpenPack Open(bool hasLinks, int size)
    {
        var buffer = !hasLinks && _spare?.Length >= size ? _spare : GC.AllocateUninitializedArray<byte>(size);
        var open = new OpenPack(archive.AddPack(), buffer, context.Clock.GetTimestamp());
        PackFormat.Header.CopyTo(buffer);
        if (hasLinks)
            (_nodes, archive.Nodes.OpenPack) = (open, (open.Pack, buffer));
        else
            (_leaves, _spare) = (open, null);
        return open;
    }

    private async Task CloseAsync(OpenPack open, CancellationToken cancellationToken)
    {
        _spare = await _storing ?? _spare;
        var hasLinks = open == _nodes;
        if (hasLinks)
        {
            archive.Nodes.Add(open.Pack, open.Buffer.AsSpan(0, open.Length));
            (_nodes, archive.Nodes.OpenPack) = (null, null);
        }
        else
        {
            _leaves = null;
        }

        _storing = Task.Run(() => StoreAsync(open, hasLinks, cancellationToken), cancellationToken);
    }

    private async Task<byte[]?> StoreAsync(OpenPack open, bool hasLinks, CancellationToken cancellationToken)
    {
        var bytes = open.Buffer.AsMemory(0, open.Length);
        var name = FileNames.Pack(await context.Store.WriteHashedAsync(FileNames.Pack, bytes, cancellationToken));
        open.Pack.File = new(name, bytes.Length, context.Clock.GetUtcNow());
        _written.Add(name);
        if (hasLinks)
            archive.Files.Keep(name, bytes.Span);
        await indexWriter.AddAsync(new(name, bytes.Length), open.Rows, cancellationToken);
        return hasLinks ? null : open.Buffer;
    }

    private sealed class OpenPack(Pack pack, byte[] buffer, long since)
    {
        public Pack Pack => pack;

        public byte[] Buffer => buffer;

        public long Since => since;

        public int Length { get; set; } = PackFormat.Header.Length;

        public List<IndexRow> Rows { get; } = [];
    }
}
