using System.Formats.Tar;
using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Downloads;

/// <summary>
/// Saves a tar archive with one top entry under a new name. Whoever added the content chose its names and links, so the archive is
/// not trusted: an entry is written only into a directory that this class has created, and only under a name that is still free. No
/// link is ever followed. The result is built beside the target and renamed at the end. Not thread-safe.
/// </summary>
internal sealed class ArchiveExtractor(string target)
{
    private const int BufferBytes = 128 << 10;

    private readonly HashSet<string> _directories = [];
    private readonly byte[] _buffer = new byte[BufferBytes];
    private string? _top;

    /// <summary>Receives the numbers of the files and bytes written so far.</summary>
    public Action<long, long>? Progress { get; init; }

    public long Files { get; private set; }

    public long Bytes { get; private set; }

    /// <exception cref="InvalidDataException">An entry is unsafe, or the archive is invalid.</exception>
    /// <exception cref="IOException">The archive breaks off, or a file cannot be written.</exception>
    public async Task ExtractAsync(Stream archive, CancellationToken cancellationToken)
    {
        var staging = Path.Join(Path.GetDirectoryName(Path.GetFullPath(target)), $".ipfs-cluster-get-{Guid.NewGuid():N}");
        Directory.CreateDirectory(staging, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        try
        {
            var root = Path.Join(staging, "content");
            await using var reader = new TarReader(archive, leaveOpen: true);
            while (await ReadEntryAsync(reader, cancellationToken) is { } entry)
                await WriteAsync(entry, Locate(entry.Name, root), cancellationToken);

            // A response that was broken off throws at its end.
            await archive.CopyToAsync(Stream.Null, cancellationToken);
            if (_top is null)
                throw new InvalidDataException("the peer sent an empty archive");
            Directory.Move(root, target);
        }
        finally
        {
            Directory.Delete(staging, recursive: true);
        }
    }

    private static async Task<TarEntry?> ReadEntryAsync(TarReader reader, CancellationToken cancellationToken)
    {
        try
        {
            return await reader.GetNextEntryAsync(copyData: false, cancellationToken);
        }
        catch (Exception error) when (error is FormatException or OverflowException or ArgumentException or InvalidOperationException
            or NotSupportedException)
        {
            throw new InvalidDataException("the peer sent an invalid archive: " + error.Message, error);
        }
    }

    private static InvalidDataException Reject(string name, string reason) => new($"the content has an entry \"{name}\" that {reason}");

    private string Locate(string name, string root)
    {
        var parts = (name.EndsWith('/') ? name[..^1] : name).Split('/');
        if (parts[0] != (_top ??= parts[0]) || Array.Exists(parts, static part => part is "" or "." or ".." || part.Contains('\0')))
            throw Reject(name, "would be saved outside of its directory");
        var path = string.Join('/', [root, .. parts[1..]]);
        if (parts.Length > 1 && !_directories.Contains(Path.GetDirectoryName(path)!))
            throw Reject(name, "is not in a directory of the content");
        return FileStatus.Read(path).Error is null ? throw Reject(name, "has the name of another one") : path;
    }

    private async Task WriteAsync(TarEntry entry, string path, CancellationToken cancellationToken)
    {
        switch (entry.EntryType)
        {
            case TarEntryType.Directory:
                Directory.CreateDirectory(path);
                _directories.Add(path);
                break;
            case TarEntryType.SymbolicLink when entry.LinkName.Length > 0 && !entry.LinkName.Contains('\0'):
                File.CreateSymbolicLink(path, entry.LinkName);
                break;
            case TarEntryType.RegularFile or TarEntryType.V7RegularFile:
                await WriteFileAsync(entry, path, cancellationToken);
                break;
            default:
                throw Reject(entry.Name, "is no file, directory or symbolic link");
        }
    }

    private async Task WriteFileAsync(TarEntry entry, string path, CancellationToken cancellationToken)
    {
        await using var file = new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0);
        Files++;
        while (await (entry.DataStream ?? Stream.Null).ReadAsync(_buffer, cancellationToken) is > 0 and var read)
        {
            await file.WriteAsync(_buffer.AsMemory(0, read), cancellationToken);
            Bytes += read;
            Progress?.Invoke(Files, Bytes);
        }

        if (file.Position != entry.Length)
            throw new EndOfStreamException();
    }
}
