namespace Cluster.Backup;

/// <summary>
/// Replaces packs. It stores the new packs, then their index, and only then deletes the old packs and index files. At every moment, each
/// block that stays is therefore in a stored pack.
/// </summary>
internal sealed class PackRewriter(BackupContext context, Archive archive, IndexWriter indexWriter) : IAsyncDisposable
{
    private readonly PackWriter _writer = new(context, archive, indexWriter);
    private readonly HashSet<string> _obsolete = [];
    private readonly HashSet<string> _deleted = [];

    /// <summary>Marks a pack for deletion.</summary>
    public void Drop(Pack pack) => _obsolete.Add(pack.File!.Name);

    /// <summary>Copies the needed blocks of a pack and drops it. A damaged or archived pack stays as it is.</summary>
    public async Task CompactAsync(Pack pack, CancellationToken cancellationToken)
    {
        if (await archive.TryReadPackAsync(pack, cancellationToken) is not { } bytes || pack.IsSound != true)
            return;
        foreach (var (row, block) in PackFormat.Scan(bytes, pack.Number))
        {
            if (archive.Index.Find(row.Key) is { Mark: not Mark.None } found && found.Row.Pack == row.Pack
                && found.Row.Offset == row.Offset)
            {
                await _writer.AddAsync(block, cancellationToken);
            }
        }

        Drop(pack);
    }

    /// <summary>Copies the good blocks of a damaged pack and drops it.</summary>
    public async Task SalvageAsync(Pack pack, CancellationToken cancellationToken)
    {
        var bytes = await archive.ReadPackAsync(pack, cancellationToken);
        foreach (var offset in pack.GoodOffsets ?? [])
        {
            var block = offset < bytes.Length ? PackFormat.Read(bytes[offset..], out _) : null;
            await _writer.AddAsync(
                block ?? throw new BackupException($"{pack.File!.Name} reads differently each time. Check the disk, and try again"),
                cancellationToken);
        }

        Drop(pack);
    }

    /// <summary>Stores the copied blocks, and deletes the dropped packs. Readers ignore the rows of absent packs.</summary>
    public async Task DeleteDroppedAsync(CancellationToken cancellationToken)
    {
        if (_writer.AddedBlocks > 0)
            await _writer.FlushAsync(cancellationToken);

        // A name follows from the content, so a new pack can have the name of an old one.
        foreach (var name in _obsolete.Where(name => !_writer.Written.Contains(name)))
        {
            await context.Store.DeleteAsync(name, cancellationToken);
            _deleted.Add(name);
        }

        _obsolete.Clear();
    }

    /// <summary>Finishes the work. The index is tidied last, because that needs room.</summary>
    public async Task CommitAsync(CancellationToken cancellationToken)
    {
        await DeleteDroppedAsync(cancellationToken);
        await indexWriter.FlushAsync(cancellationToken);
        await RewriteIndexAsync(cancellationToken);
    }

    public ValueTask DisposeAsync() => _writer.DisposeAsync();

    /// <summary>Replaces the index files that are small, are damaged or name packs that are gone.</summary>
    private async Task RewriteIndexAsync(CancellationToken cancellationToken)
    {
        var staying = archive.Packs.Select(static pack => pack.File!.Name).Except(_deleted.Except(_writer.Written)).ToHashSet();
        var (writer, replaced, covered) = (new IndexWriter(context), new List<string>(), new HashSet<string>());
        foreach (var file in await context.Store.ListKindAsync(FileKind.Index, cancellationToken))
        {
            var (bytes, isSound) = await archive.Files.ReadAsync(file.Name, file.Size, cancellationToken);
            var index = (isSound ? IndexFile.Parse(bytes.Span) : null) ?? new([], []);
            var kept = index.Packs.Index().Where(pack => staying.Contains(pack.Item.Name) && covered.Add(pack.Item.Name)).ToArray();
            if (kept.Length == index.Packs.Count && index.Rows.Count >= context.IndexRows / 2)
                continue;
            replaced.Add(file.Name);
            var rows = index.Rows.ToLookup(static row => row.Pack);
            foreach (var (position, pack) in kept)
                await writer.AddAsync(pack, rows[position], cancellationToken);
        }

        await writer.FlushAsync(cancellationToken);
        foreach (var name in replaced.Where(name => !writer.Written.Contains(name)))
            await context.Store.DeleteAsync(name, cancellationToken);
    }
}
