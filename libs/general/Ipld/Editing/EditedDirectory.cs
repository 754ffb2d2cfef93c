namespace Ipld;

/// <summary>A directory of a folder that is being changed, with the subdirectories that have been entered. Not thread-safe.</summary>
internal sealed class EditedDirectory(StoredNodes nodes, CidPrefix prefix, DagShape shape, FileNode? stored)
{
    private const int TablesPerRead = 32;

    private readonly DirectoryNode _node = stored is null ? new(prefix, shape) : DirectoryNode.Open(stored, prefix, shape);
    private readonly Dictionary<string, EditedDirectory> _entered = new(StringComparer.Ordinal);
    private readonly HashSet<string> _files = new(StringComparer.Ordinal);
    private bool _isChanged = stored is null;

    /// <summary>Whether it differs from what is stored, or a directory below it does.</summary>
    public bool IsChanged => _isChanged || _entered.Values.Any(static directory => directory.IsChanged);

    /// <summary>Looks a name up, which must precede each change of it. An entry that exists and is no directory counts as a file.</summary>
    public async Task<(bool IsFile, EditedDirectory? Directory)> FindAsync(string name, CancellationToken cancellationToken)
    {
        if (_entered.TryGetValue(name, out var entered))
            return (false, entered);
        await ReadTablesAsync(name, cancellationToken);
        if (_node.Find(name).Cid is not { IsDefined: true } cid)
            return (false, null);
        if (!_files.Contains(name) && await nodes.ReadAsync(cid, cancellationToken) is { IsDirectory: true } node)
            return (false, _entered[name] = new(nodes, prefix, shape, node));
        _files.Add(name);
        return (true, null);
    }

    /// <summary>Looks a name up without reading its entry. A directory that has been changed is written first, to get its root.</summary>
    public async Task<FolderEntry?> FindEntryAsync(string name, IBlockSink sink, CancellationToken cancellationToken)
    {
        await ReadTablesAsync(name, cancellationToken);
        if (_entered.GetValueOrDefault(name) is not { IsChanged: true } changed)
            return _node.Find(name) is { Cid.IsDefined: true } link ? new(link.Cid, link.Size) : null;
        var root = await changed.WriteAsync(sink, cancellationToken);
        return new(root.Cid, root.CumulativeSize);
    }

    public EditedDirectory CreateDirectory(string name) => _entered[name] = new(nodes, prefix, shape, stored: null);

    public void SetFile(string name, Cid cid, ulong cumulativeSize)
    {
        SetEntry(name, new(cid, cumulativeSize));
        _files.Add(name);
    }

    public void SetEntry(string name, FolderEntry entry)
    {
        _entered.Remove(name);
        _files.Remove(name);
        _isChanged |= _node.Find(name).Cid != entry.Cid;
        _node.Set(name, entry.Cid, entry.Size);
    }

    /// <summary>Replaces those attributes that are given.</summary>
    public void SetAttributes(EntryAttributes given)
    {
        var before = _node.Attributes;
        _node.Attributes = new(given.Mode ?? before.Mode, given.Mtime ?? before.Mtime);
        _isChanged |= _node.Attributes != before;
    }

    public void Remove(string name)
    {
        _entered.Remove(name);
        _files.Remove(name);
        _node.Remove(name);
        _isChanged = true;
    }

    /// <summary>Writes the new blocks of this directory and of those below it, and returns its root.</summary>
    public async Task<IpldBlock> WriteAsync(IBlockSink sink, CancellationToken cancellationToken)
    {
        foreach (var (name, directory) in _entered.Where(static entered => entered.Value.IsChanged))
        {
            var root = await directory.WriteAsync(sink, cancellationToken);
            _node.Set(name, root.Cid, root.CumulativeSize);
        }

        while (_node.ChooseForm().Take(TablesPerRead).ToList() is [_, ..] tables)
        {
            await nodes.PrefetchAsync(tables.Select(static table => table.Cid), cancellationToken);
            foreach (var (place, cid) in tables)
                _node.AddTable(place, await nodes.ReadAsync(cid, cancellationToken));
        }

        var blocks = _node.Encode();
        foreach (var block in blocks.Where(block => !nodes.HasRead(block.Cid)))
            await sink.WriteAsync(block, cancellationToken);
        return blocks[^1];
    }

    private async Task ReadTablesAsync(string name, CancellationToken cancellationToken)
    {
        while (_node.FindUnreadTable(name) is var (place, table))
            _node.AddTable(place, await nodes.ReadAsync(table, cancellationToken));
    }
}
