using System.Buffers;
using System.Buffers.Binary;
using Cluster.Contracts;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Ignoring;
using Cluster.Ctl.Mirroring;
using Ipld;

namespace Cluster.Ctl.Pushing;

/// <summary>Reads the status of all files below a directory, and finds what has changed since a cache was written. For one scan.</summary>
/// <param name="top">The full path of the directory.</param>
/// <param name="filter">The rules that leave entries out.</param>
/// <param name="cache">The last push; null to take all files for changed.</param>
/// <param name="isCacheStored">Whether the folder has exactly the tree of the cache, so that unchanged directories need no look.</param>
internal sealed class TreeScanner(string top, UploadFilter filter, TreeCache? cache, bool isCacheStored)
{
    private readonly ArrayBufferWriter<byte> _replaced = new();
    private Dictionary<ulong, CachedEntry>? _byInode;

    /// <summary>The directory of the caches, which is left out because each push changes it; null if there is none.</summary>
    public FileStamp? CacheDirectory { get; init; }

    /// <summary>The number of names that a path below the directory may have.</summary>
    public int MaxDepth { get; init; } = ImportPath.MaxDepth - 1;

    /// <summary>The special and vanished files.</summary>
    public List<PathProblem> Skipped { get; } = [];

    /// <summary>The files and links.</summary>
    public long FileCount { get; private set; }

    public long TotalBytes { get; private set; }

    /// <summary>The bytes of the files whose stamps the cache lacks.</summary>
    public long ChangedBytes { get; private set; }

    /// <summary>Whether the scan has found no file, and nothing unreadable that may have one. An empty disk has a lost+found.</summary>
    public bool IsEmpty { get; private set; } = true;

    /// <summary>The fingerprints of the stored blocks of changed and removed files, which other files may have now.</summary>
    public ReadOnlySpan<byte> ReplacedBlocks => _replaced.WrittenSpan;

    /// <exception cref="CommandException">The top directory cannot be read.</exception>
    public ScannedDirectory Scan(FileStamp stamp, CancellationToken cancellationToken)
    {
        var (entries, error) = LocalDirectory.Read(top);
        return error is null
            ? Scan(new(stamp, cache?.Root), "", entries, depth: 0, cancellationToken)
            : throw new CommandException(string.Empty, $"{top} cannot be read: {error.Text}. Nothing was pushed.");
    }

    private ScannedDirectory Scan(ScannedDirectory directory, string path, LocalEntry[] found, int depth, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        var earlier = List(directory.Cached);
        HashSet<string> continued = [];
        var count = 0;
        var unchanged = 0;
        foreach (var listed in found)
        {
            if (IsLeftOut(listed, path))
                continue;
            var entry = listed;
            var cached = earlier.Find(entry.Name);
            if (entry is { Error: null, Stamp.Kind: FileKind.Folder })
            {
                var (child, error) = ScanChild(entry, TreePaths.Join(path, entry.Name), cached, depth + 1, token);
                entry = entry with { Error = error };
                if (child is not null)
                    directory.Directories.Enqueue(child);
                if (cached is not null && child?.Cached?.Link == cached.Link && continued.Add(entry.Name) && child.IsUnchanged)
                    unchanged++;
            }
            else if (entry is { Error: null, Stamp.Kind: FileKind.Regular or FileKind.Symlink })
            {
                unchanged += CountFile(entry.Stamp, cached) ? 1 : 0;
            }

            if (FindSkipped(entry, path) is { } skipped)
            {
                Skipped.Add(skipped);
                continue;
            }

            IsEmpty &= entry.Error is null || entry.Name == "lost+found";
            found[count++] = entry;
        }

        var hasSameEntries = unchanged == count && unchanged == earlier.Length;
        directory.IsUnchanged = isCacheStored && hasSameEntries && directory.Cached?.Stamp?.Attributes == directory.Stamp.Attributes;
        if (directory.IsUnchanged && depth > 0)
            directory.Directories = [];
        else
            directory.Entries = found[..count];
        if (isCacheStored && !hasSameEntries)
            NoteReplaced(earlier, directory.Entries, continued);
        return directory;
    }

    private (ScannedDirectory? Directory, FileError? Error) ScanChild(
        LocalEntry entry, string path, CachedEntry? cached, int depth, CancellationToken cancellationToken)
    {
        if (depth >= MaxDepth)
            return (null, new($"a path in a folder can have at most {ImportPath.MaxDepth - 1} names"));
        var (entries, error) = LocalDirectory.Read(Path.Join(top, path));
        if (error is not null)
            return (null, error);
        if (cached?.Subtree is null || cached.Stamp?.Inode != entry.Stamp.Inode)
            cached = FindRenamed(entry.Stamp.Inode) ?? (cached?.Subtree is null ? null : cached);
        return (Scan(new(entry.Stamp, cached), path, entries, depth, cancellationToken), null);
    }

    private static PathProblem? FindSkipped(LocalEntry entry, string directory) => entry switch
    {
        { Error.IsMissing: true } => PathProblem.CreateVanished(TreePaths.Join(directory, entry.Name)),
        { Error: null, Stamp.Kind: FileKind.NamedPipe } => new(TreePaths.Join(directory, entry.Name), "it is a pipe"),
        { Error: null, Stamp.Kind: FileKind.Socket } => new(TreePaths.Join(directory, entry.Name), "it is a socket"),
        { Error: null, Stamp.Kind: FileKind.Device } => new(TreePaths.Join(directory, entry.Name), "it is a device"),
        _ => null,
    };

    private bool IsLeftOut(LocalEntry entry, string directory)
    {
        if (entry.Stamp is { Kind: FileKind.Folder } stamp && CacheDirectory is { } own
            && stamp.Inode == own.Inode && stamp.Changed == own.Changed)
        {
            return true;
        }

        return filter.Rules.Count > 0 && filter.IsIgnored(TreePaths.Join(directory, entry.Name), entry.Stamp.Kind == FileKind.Folder);
    }

    /// <summary>Returns whether the file is unchanged.</summary>
    private bool CountFile(FileStamp stamp, CachedEntry? cached)
    {
        var isUnchanged = cached?.Stamp == stamp;
        IsEmpty = false;
        FileCount++;
        TotalBytes += stamp.Size;
        ChangedBytes += isUnchanged ? 0 : stamp.Size;
        return isUnchanged;
    }

    private CachedEntry[] List(CachedEntry? directory) => directory?.Subtree is { } subtree ? cache!.List(subtree) : [];

    /// <summary>A wrong match costs only time, because each file in it must still have the name and the stamp that the cache has.</summary>
    private CachedEntry? FindRenamed(ulong inode)
    {
        if (cache is null || inode == 0)
            return null;
        if (_byInode is null)
        {
            _byInode = [];
            for (var open = new Stack<CachedEntry>([cache.Root]); open.TryPop(out var directory);)
            {
                _byInode.TryAdd(directory.Stamp?.Inode ?? 0, directory);
                foreach (var child in List(directory).Where(static child => child.Subtree is not null))
                    open.Push(child);
            }
        }

        return _byInode.GetValueOrDefault(inode);
    }

    /// <param name="earlier">The cached entries of a directory.</param>
    /// <param name="current">Its entries now.</param>
    /// <param name="continued">The names of its directories that have been scanned against their cached ones.</param>
    private void NoteReplaced(CachedEntry[] earlier, LocalEntry[] current, HashSet<string> continued)
    {
        var next = 0;
        foreach (var cached in earlier)
        {
            while (next < current.Length && string.CompareOrdinal(current[next].Name, cached.Name) < 0)
                next++;
            var isKept = cached.Kind == FileKind.Folder
                ? continued.Contains(cached.Name)
                : next < current.Length && current[next].Name == cached.Name && current[next].Stamp == cached.Stamp;
            if (!isKept)
                NoteReplaced(cached);
        }
    }

    private void NoteReplaced(CachedEntry entry)
    {
        BinaryPrimitives.WriteUInt64BigEndian(_replaced.GetSpan(DeltaFormat.FingerprintBytes), DeltaFormat.GetFingerprint(entry.Link.Cid));
        _replaced.Advance(DeltaFormat.FingerprintBytes);
        _replaced.Write(entry.Fingerprints);
        foreach (var child in List(entry))
            NoteReplaced(child);
    }
}
