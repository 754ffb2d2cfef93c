namespace Ipld;

/// <summary>A node of the upload: a file, a symlink, or a directory whose entries are the following parts.</summary>
/// <param name="Part">Null for a directory without a part of its own.</param>
/// <param name="Directory">The directory's path; null for files and symlinks.</param>
internal readonly record struct UploadNode(ImportPart? Part, string? Directory);

/// <summary>The sequence of parts with a look-ahead of one.</summary>
internal sealed class PartCursor(IAsyncEnumerator<ImportPart> parts)
{
    private ImportPart? _next;
    private bool _ended;

    public async ValueTask<ImportPart?> PeekAsync()
    {
        if (_next is null && !_ended)
        {
            if (await parts.MoveNextAsync().ConfigureAwait(false))
            {
                _next = parts.Current;
                if (_next.Path.AsSpan().Count('/') > ImportPath.MaxDepth)
                {
                    throw new ImportException($"the path {GoQuote.Quote(_next.Path.AsSpan(1, 64))}... is more than {ImportPath.MaxDepth} levels deep");
                }
            }
            else
            {
                _ended = true;
            }
        }

        return _next;
    }

    public void Consume() => _next = null;
}

/// <summary>
/// The entries of one directory of the upload. Parts form a tree by their paths: missing directories are created, and a directory ends with
/// the first part outside of it.
/// </summary>
internal sealed class UploadEntries(PartCursor cursor, string path)
{
    public string Name { get; private set; } = "";

    public UploadNode Node { get; private set; }

    public async ValueTask<bool> MoveNextAsync()
    {
        while (await cursor.PeekAsync().ConfigureAwait(false) is { } part)
        {
            if (!ImportPath.IsChild(part.Path, path))
            {
                return false;
            }

            if (Name.Length > 0 && ImportPath.IsChild(part.Path, ImportPath.Join(path, Name)))
            {
                // The parent is a file: v1.1.6 skips such an entry without an error.
                cursor.Consume();
                continue;
            }

            var relative = ImportPath.MakeRelative(part.Path, path);
            var slash = relative.IndexOf('/', StringComparison.Ordinal);
            if (slash >= 0)
            {
                Name = relative[..slash];
                Node = new UploadNode(null, ImportPath.Join(path, Name));
                return true;
            }

            cursor.Consume();
            Name = relative;
            Node = new UploadNode(part, part.Kind == ImportPartKind.Directory ? part.Path : null);
            return true;
        }

        return false;
    }
}
