namespace Ipld;

/// <summary>
/// A directory that is being filled. Subdirectories created for the current top-level entry stay open. Of files and directories of earlier
/// entries only name and CID are known; nothing can be added to them.
/// </summary>
internal sealed class ImportDirectory
{
    // v1.1.6's error for a path through an entry that is not an open directory.
    private const string GetNotSupportedError = "dagservice: a Get operation was attempted while cluster-adding (this is likely a bug)";

    private readonly CidPrefix _prefix;
    private readonly DagShape _shape;
    private readonly IBlockSink _blocks;
    private readonly DirectoryNode _node;
    private readonly Dictionary<string, ImportDirectory> _open = new(StringComparer.Ordinal);
    private readonly List<string> _openOrder = [];
    private IpldBlock? _root;

    /// <summary>Creates an empty directory without writing its block.</summary>
    public ImportDirectory(CidPrefix prefix, DagShape shape, IBlockSink blocks)
    {
        _prefix = prefix;
        _shape = shape;
        _blocks = blocks;
        _node = new DirectoryNode(prefix, shape);
    }

    /// <summary>Creates an empty directory. Its block is written even if entries follow, as in v1.1.6.</summary>
    public static async ValueTask<ImportDirectory> CreateAsync(CidPrefix prefix, DagShape shape, IBlockSink blocks, CancellationToken cancellationToken)
    {
        var directory = new ImportDirectory(prefix, shape, blocks);
        await directory.WriteIfValidAsync(cancellationToken).ConfigureAwait(false);
        return directory;
    }

    /// <summary>Makes the directories of a path as far as they are missing; a file of the last name is replaced.</summary>
    /// <exception cref="ImportException">The path leads through an entry that is not an open directory.</exception>
    public async ValueTask<ImportDirectory> MakePathAsync(string path, CancellationToken cancellationToken)
    {
        var names = path.Split('/');
        var current = this;
        for (var i = 0; i < names.Length; i++)
        {
            var name = names[i];
            if (!current._open.TryGetValue(name, out var next))
            {
                if (i < names.Length - 1 && current._node.Contains(name))
                {
                    throw new ImportException(GetNotSupportedError);
                }

                next = await CreateAsync(_prefix, _shape, _blocks, cancellationToken).ConfigureAwait(false);
                var root = await next.FlushAsync(cancellationToken).ConfigureAwait(false);
                current.Set(name, root.Cid, root.CumulativeSize);
                current._open.Add(name, next);
                current._openOrder.Add(name);
            }

            current = next;
        }

        return current;
    }

    /// <summary>Gives the directory a mode and a time. Empty attributes change nothing.</summary>
    public void SetAttributes(EntryAttributes attributes)
    {
        if (attributes.IsEmpty)
        {
            return;
        }

        _node.Attributes = attributes;
        _root = null;
    }

    /// <summary>Adds a finished file or symlink; one of the same name is replaced.</summary>
    /// <exception cref="ImportException">A directory of that name exists.</exception>
    public void Put(string name, Cid cid, ulong cumulativeSize)
    {
        if (_open.ContainsKey(name))
        {
            throw new ImportException("directory already has entry by that name");
        }

        Set(name, cid, cumulativeSize);
    }

    /// <summary>Writes the blocks of this directory and of those open below it, and returns its root.</summary>
    public async ValueTask<IpldBlock> FlushAsync(CancellationToken cancellationToken)
    {
        await FlushChildrenAsync(cancellationToken).ConfigureAwait(false);
        return _root ??= await WriteAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>As <see cref="FlushAsync"/>, but a directory that cannot be named (version 0, other hash) is left out.</summary>
    public async ValueTask FlushIfValidAsync(CancellationToken cancellationToken)
    {
        await FlushChildrenAsync(cancellationToken).ConfigureAwait(false);
        if (_root is null)
        {
            await WriteIfValidAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Puts out the open directories, children first in link order, and closes them.</summary>
    public async ValueTask OutputAsync(string name, Func<string, IpldBlock, ValueTask> output, CancellationToken cancellationToken)
    {
        if (_open.Count > 0)
        {
            foreach (var child in _node.Names())
            {
                if (_open.TryGetValue(child, out var directory))
                {
                    await directory.OutputAsync(ImportPath.Join(name, child), output, cancellationToken).ConfigureAwait(false);
                }
            }
        }

        await output(name, await FlushAsync(cancellationToken).ConfigureAwait(false)).ConfigureAwait(false);
        Close();
    }

    /// <summary>Closes the subdirectories.</summary>
    public void Close()
    {
        _open.Clear();
        _openOrder.Clear();
    }

    private void Set(string name, Cid cid, ulong cumulativeSize)
    {
        _node.Set(name, cid, cumulativeSize);
        _root = null;
    }

    private async ValueTask FlushChildrenAsync(CancellationToken cancellationToken)
    {
        foreach (var name in _openOrder)
        {
            var child = _open[name];
            var wasChanged = child.IsChanged;
            var root = await child.FlushAsync(cancellationToken).ConfigureAwait(false);
            if (wasChanged)
            {
                Set(name, root.Cid, root.CumulativeSize);
            }
        }
    }

    private bool IsChanged => _root is null || _open.Values.Any(child => child.IsChanged);

    private async ValueTask WriteIfValidAsync(CancellationToken cancellationToken)
    {
        try
        {
            _root = await WriteAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (CidFormatException)
        {
            // v1.1.6 continues until the CID is needed, which never happens for a single raw file.
        }
    }

    private async ValueTask<IpldBlock> WriteAsync(CancellationToken cancellationToken)
    {
        var encoded = _node.Encode();
        foreach (var block in encoded)
        {
            await _blocks.WriteAsync(block, cancellationToken).ConfigureAwait(false);
        }

        return encoded[^1];
    }
}
