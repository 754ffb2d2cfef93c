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
        var (archive, names, indexBytes, reservedBytes) = (new ZipEncoder(output), new ZipNames(), 0L, 0L);
        if (await reader.VisitAsync(root, ZipNames.CleanTitle(name), AddAsync, cancellationToken) is { } error)
            throw new ContentException(500, error);
        await archive.CompleteAsync(cancellationToken);

        async Task AddAsync(string path, FileNode node)
        {
            // A symbolic link could lead out of the unpacked folder.
            if (!node.IsFile && !node.IsDirectory)
                return;
            var safePath = names.Add(path, node.IsDirectory);
            indexBytes += GetIndexBytes(safePath.Length);
            if (indexBytes > MaxIndexBytes || safePath.Length > ushort.MaxValue / IndexBytesPerCharacter)
                throw new ZipLimitException();
            var seconds = node.Fields.Mtime is var (unixSeconds, _) ? unixSeconds : (long?)null;
            await (node.IsDirectory
                ? archive.AddDirectoryAsync(safePath, seconds, cancellationToken)
                : archive.AddFileAsync(safePath, seconds, node.Size, WriteContentAsync, cancellationToken));
            if ((HeapFactor * (archive.HeldBytes + names.HeldBytes)) - reservedBytes is > 0 and var growth)
            {
                reservedBytes += growth;
                await reserveAsync(growth);
            }

            Task WriteContentAsync(Stream content) => reader.WriteRangeAsync(node, 0, 0, content, cancellationToken);
        }
    }

    private static int GetIndexBytes(int pathLength) => IndexBytesPerEntry + (IndexBytesPerCharacter * pathLength);
}

/// <summary>A folder is past the limits of <see cref="ZipWriter"/>.</summary>
internal sealed class ZipLimitException() : Exception(Reason)
{
    public const string Reason = "this folder has too many or too long names for a ZIP file: "
        + "download the folders in it one by one, or request it with ?format=tar";
}
