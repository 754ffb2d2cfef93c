using System.Formats.Tar;
using Ipld;

namespace Cluster.Gateway.Content.Responses;

/// <summary>Streams a directory as a ZIP archive. It does not compress, because most large files are compressed already.</summary>
internal static class ZipWriter
{
    // The index that ends an archive, and the names that are taken, stay in memory until then.
    private const int MaxIndexBytes = 64 << 20;
    private const int IndexBytesPerEntry = 400;
    private const int IndexBytesPerCharacter = 4;

    // The walk leaves old garbage between the entries of the index, and the runtime lets that grow with the memory that is in use.
    private const int HeapFactor = 3;

    /// <summary>Returns false if a directory itself has too many entries. Those of its folders are counted while writing.</summary>
    public static async Task<bool> MayFitAsync(DagReader reader, FileNode directory, string name, CancellationToken cancellationToken)
    {
        var indexBytes = 0L;
        await foreach (var entry in reader.ListAsync(directory, cancellationToken))
        {
            if ((indexBytes += GetIndexBytes(name.Length + 1 + entry.Name.Length)) > MaxIndexBytes)
                return false;
        }

        return true;
    }

    /// <summary>Writes the archive, and waits for <paramref name="reserveAsync"/> whenever it has taken further bytes of memory.</summary>
    /// <exception cref="ContentException">A name is unsafe. The archive then has no end.</exception>
    /// <exception cref="ZipLimitException">There are too many entries, or a path is too long. The archive then has no end.</exception>
    public static async Task WriteAsync(
        DagReader reader, Cid root, string name, Stream output, Func<long, ValueTask> reserveAsync, CancellationToken cancellationToken)
    {
        var archive = new Archive(output, reserveAsync, cancellationToken);
        if (await reader.VisitAsync(root, ZipNames.CleanTitle(name), AddAsync, cancellationToken) is { } error)
            throw new ContentException(500, error);
        await archive.CompleteAsync();

        // A symbolic link could lead out of the unpacked folder.
        Task AddAsync(string path, FileNode node) => !node.IsFile && !node.IsDirectory ? Task.CompletedTask : archive.AddAsync(
            path,
            node.Fields.Mtime is var (unixSeconds, _) ? unixSeconds : null,
            node.IsDirectory ? null : node.Size,
            content => reader.WriteRangeAsync(node, 0, 0, content, cancellationToken));
    }

    /// <summary>Converts the tar archive of one directory, and otherwise does what <see cref="WriteAsync"/> does.</summary>
    /// <exception cref="InvalidDataException">The tar archive is not a depth-first walk. The ZIP archive then has no end.</exception>
    public static async Task ConvertAsync(
        Stream tar, string name, Stream output, Func<long, ValueTask> reserveAsync, CancellationToken cancellationToken)
    {
        var archive = new Archive(output, reserveAsync, cancellationToken);
        var title = ZipNames.CleanTitle(name);
        await using var reader = new TarEntryReader(tar);
        while (await reader.ReadAsync(cancellationToken) is var (entry, entryName, _))
        {
            var isFile = entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile;
            if (!isFile && entry.EntryType != TarEntryType.Directory)
                continue;
            var path = entryName.TrimEnd('/').Split('/', 2) is [_, var rest] ? $"{title}/{rest}" : title;
            await archive.AddAsync(
                path,
                entry.ModificationTime.ToUnixTimeSeconds(),
                isFile ? entry.Length : null,
                content => entry.DataStream!.CopyToAsync(content, cancellationToken));
        }

        // The source may still report an error after its last entry.
        await tar.CopyToAsync(Stream.Null, cancellationToken);
        await archive.CompleteAsync();
    }

    private static int GetIndexBytes(int pathLength) => IndexBytesPerEntry + (IndexBytesPerCharacter * pathLength);

    /// <summary>Gives the entries safe names, and keeps the index within its limit and its reserved memory.</summary>
    private sealed class Archive(Stream output, Func<long, ValueTask> reserveAsync, CancellationToken cancellationToken)
    {
        private readonly ZipEncoder _encoder = new(output);
        private readonly ZipNames _names = new();
        private long _indexBytes;
        private long _reservedBytes;

        /// <summary>Adds a file, or a directory if there is no size.</summary>
        public async Task AddAsync(string path, long? unixSeconds, long? size, Func<Stream, Task> writeContentAsync)
        {
            var safePath = _names.Add(path, isDirectory: size is null);
            _indexBytes += GetIndexBytes(safePath.Length);
            if (_indexBytes > MaxIndexBytes || safePath.Length > ushort.MaxValue / IndexBytesPerCharacter)
                throw new ZipLimitException();
            await (size is { } length
                ? _encoder.AddFileAsync(safePath, unixSeconds, length, writeContentAsync, cancellationToken)
                : _encoder.AddDirectoryAsync(safePath, unixSeconds, cancellationToken));
            if ((HeapFactor * (_encoder.HeldBytes + _names.HeldBytes)) - _reservedBytes is > 0 and var growth)
            {
                _reservedBytes += growth;
                await reserveAsync(growth);
            }
        }

        public Task CompleteAsync() => _encoder.CompleteAsync(_names.DescribeChanges(), cancellationToken);
    }
}

/// <summary>A folder is past the limits of <see cref="ZipWriter"/>.</summary>
internal sealed class ZipLimitException() : Exception(Reason)
{
    public const string Reason = "this folder has too many or too long names for a ZIP file: "
        + "download the folders in it one by one, or request it with ?format=tar";
}
