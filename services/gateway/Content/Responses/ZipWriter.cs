using System.IO.Compression;
using System.Text.RegularExpressions;
using Ipld;

namespace Cluster.Gateway.Content.Responses;

/// <summary>Streams a directory as a ZIP archive. It does not compress, because most large files are compressed already.</summary>
internal static partial class ZipWriter
{
    // An archive ends with an index of its entries, which stays in memory until then.
    private const int MaxIndexBytes = 64 << 20;
    private const int IndexBytesPerEntry = 400;
    private const int IndexBytesPerCharacter = 4;

    // The format has no times before 1980.
    private const long MinUnixSeconds = 315_532_800;

    /// <exception cref="ContentException">A name is unsafe, or there are too many entries. The archive then has no end.</exception>
    public static async Task WriteAsync(DagReader reader, Cid root, string name, Stream output, CancellationToken cancellationToken)
    {
        var archive = await ZipArchive.CreateAsync(output, ZipArchiveMode.Create, leaveOpen: true, null, cancellationToken);
        var indexBytes = 0L;

        // The top name is often the title of a pin, and should stay readable. The others are escaped, so that they stay distinct.
        var topName = ForbiddenOnWindows().Replace(name, "_");
        if (await reader.VisitAsync(root, topName, AddAsync, cancellationToken) is { } error)
            throw new ContentException(500, error);

        // This writes the index, with which an archive that has failed would look complete.
        await archive.DisposeAsync();

        async Task AddAsync(string path, FileNode node)
        {
            indexBytes += IndexBytesPerEntry + (IndexBytesPerCharacter * path.Length);
            if (indexBytes > MaxIndexBytes || path.Length > ushort.MaxValue / IndexBytesPerCharacter)
                throw new ContentException(501, "this folder has too many or too long names for a ZIP file: request it with ?format=tar");

            // A symbolic link could lead out of the unpacked folder.
            if (!node.IsFile && !node.IsDirectory)
                return;
            var safePath = ForbiddenOnWindows().Replace(path, static match => Uri.HexEscape(match.ValueSpan[0]));
            var entry = archive.CreateEntry(node.IsDirectory ? safePath + "/" : safePath, CompressionLevel.NoCompression);
            if (node.Fields.Mtime is ( >= MinUnixSeconds and <= uint.MaxValue and var seconds, _))
                entry.LastWriteTime = DateTimeOffset.FromUnixTimeSeconds(seconds);
            await using var content = await entry.OpenAsync(cancellationToken);
            if (node.IsFile)
                await reader.WriteRangeAsync(node, 0, 0, content, cancellationToken);
        }
    }

    // Windows cannot create such names, and a backslash or a drive letter could lead out of the unpacked folder there.
    [GeneratedRegex("""[\x00-\x1f"*:<>?\\|]|[. ](?=/|\z)""")]
    private static partial Regex ForbiddenOnWindows();
}
