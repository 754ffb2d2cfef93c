using System.Formats.Tar;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Platform;
using Cluster.Model;
using Ipld;

namespace Cluster.Ctl.Downloads;

/// <summary>
/// Saves a tar archive with one top entry under a new name. Whoever added the content chose its names and links, so the archive is
/// not trusted: an entry is written only into a directory that this class has created, and only under a name that is still free. No
/// link is ever followed. The result is built beside the target and renamed at the end. Not thread-safe.
/// </summary>
internal sealed class ArchiveExtractor(string target)
{
    private const int BufferBytes = 128 << 10;
    private const int MaxNotes = 10;
    private const UnixFileMode Permissions = (UnixFileMode)0b111_111_111;
    private const UnixFileMode DefaultFileMode = (UnixFileMode)0b110_100_100;
    private const UnixFileMode DefaultDirectoryMode = (UnixFileMode)0b111_101_101;

    private readonly OrderedDictionary<string, SavedEntry> _entries = [];
    private readonly Dictionary<string, int> _numbers = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<string> _notes = [];
    private readonly byte[] _buffer = new byte[BufferBytes];
    private long _changes;
    private string? _top;

    /// <summary>Receives the numbers of the files and bytes written so far.</summary>
    public Action<long, long>? Progress { get; init; }

    /// <summary>Whether the rules of Windows apply, which forbids many names and needs special rights for links.</summary>
    public bool ForWindows { get; init; } = OperatingSystem.IsWindows();

    public long Files { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The differences between the content and the saved files, for the user.</summary>
    public IEnumerable<string> Notes => _changes > MaxNotes ? _notes.Append($"{_changes - MaxNotes} more entries were changed.") : _notes;

    /// <exception cref="InvalidDataException">An entry is unsafe, or the archive is invalid.</exception>
    /// <exception cref="IOException">The archive breaks off, or a file cannot be written.</exception>
    public async Task ExtractAsync(Stream archive, CancellationToken cancellationToken)
    {
        var staging = Path.Join(Path.GetDirectoryName(Path.GetFullPath(target)), $".ipfs-cluster-get-{Guid.NewGuid():N}");
        PrivateFolder.Create(staging);
        try
        {
            var root = Path.Join(staging, "content");
            await using var reader = new TarEntryReader(archive);
            while (await reader.ReadAsync(cancellationToken) is var (entry, name, linkName))
                await WriteAsync(entry, linkName, root, Place(entry, name, root), cancellationToken);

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

        // This comes last, because .NET can neither move nor delete a read-only directory or a name that is not UTF-8. A directory comes
        // after its entries, whose changes would alter its time.
        for (var i = _entries.Count - 1; i >= 0; i--)
            Complete(_entries.GetAt(i).Value);
    }

    private static InvalidDataException Reject(string name, string reason) =>
        new($"the content has an entry \"{LocalNames.Escape(name, forWindows: false)}\" that {reason}");

    /// <summary>Chooses the place of an entry below the root.</summary>
    private SavedEntry Place(TarEntry entry, string name, string root)
    {
        name = name.EndsWith('/') ? name[..^1] : name;
        var parts = name.Split('/');
        if (parts[0] != (_top ??= parts[0]) || Array.Exists(parts, static part => part is "" or "." or ".." || part.Contains('\0')))
            throw Reject(name, "would be saved outside of its directory");
        if (_entries.ContainsKey(name))
            throw Reject(name, "has the name of another one");
        var place = parts.Length == 1 ? string.Empty
            : _entries.GetValueOrDefault(name[..name.LastIndexOf('/')]) is { Type: TarEntryType.Directory } parent
                ? FindFreePlace(root, parent.Place, LocalNames.Escape(parts[^1], ForWindows))
                : throw Reject(name, "is not in a directory of the content");
        return _entries[name] = new(parts[^1], place, entry.EntryType, entry.Mode & Permissions, entry.ModificationTime.UtcDateTime);
    }

    // Different names can meet, because Windows and macOS ignore letter case, and because an escaped name may exist as it is.
    private string FindFreePlace(string root, string folder, string name)
    {
        var wanted = Path.Join(folder, name);
        var place = wanted;
        while (FileStatus.Read(Path.Join(root, place)).Error is null)
            place = Path.Join(folder, LocalNames.AddNumber(name, _numbers[wanted] = _numbers.GetValueOrDefault(wanted, 1) + 1));
        return place;
    }

    private async Task WriteAsync(TarEntry entry, string linkName, string root, SavedEntry saved, CancellationToken cancellationToken)
    {
        var path = Path.Join(root, saved.Place);
        switch (entry.EntryType)
        {
            case TarEntryType.Directory:
                Directory.CreateDirectory(path);
                break;
            case TarEntryType.SymbolicLink when linkName.Length > 0 && !linkName.Contains('\0'):
                if (ForWindows)
                    await File.WriteAllBytesAsync(path, FileNameText.ToBytes(linkName), cancellationToken);
                else
                    CLibrary.CreateLink(path, FileNameText.ToBytes(linkName));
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

    /// <summary>Gives a saved entry its time, its mode and its exact name, and notes what the system does not allow.</summary>
    private void Complete(SavedEntry entry)
    {
        var path = Path.Join(target, entry.Place);
        SetTimeAndMode(entry, path);
        if (ForWindows && entry.Type == TarEntryType.SymbolicLink)
            Note($"{path} is a symbolic link in the content, and was saved as a file that holds its target.");
        if (entry.Place.Length == 0 || Path.GetFileName(path) == entry.Name)
            return;
        var isRestored = !ForWindows && LocalNames.HasRawBytes(entry.Name)
            && CLibrary.TryRename(path, FileNameText.ToBytes(Path.Join(Path.GetDirectoryName(path), entry.Name)));
        if (!isRestored)
            Note($"\"{LocalNames.Escape(entry.Name, forWindows: false)}\" is not possible as a name here, so it was saved as {path}");
    }

    private void SetTimeAndMode(SavedEntry entry, string path)
    {
        var isDirectory = entry.Type == TarEntryType.Directory;
        FileSystemInfo file = isDirectory ? new DirectoryInfo(path) : new FileInfo(path);
        try
        {
            if (entry.Type != TarEntryType.SymbolicLink)
                file.LastWriteTimeUtc = entry.Time;

            // Content without a stored mode arrives with the default one, and then the user's umask decides.
            var isStored = entry.Mode != UnixFileMode.None && entry.Mode != (isDirectory ? DefaultDirectoryMode : DefaultFileMode);
            if (isStored && !ForWindows && entry.Type != TarEntryType.SymbolicLink)
                file.UnixFileMode = entry.Mode;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
        {
            Note($"{path} did not get its stored time and mode: {ErrorText.Cause(error)}");
        }
    }

    private void Note(string text)
    {
        if (++_changes <= MaxNotes)
            _notes.Add(text);
    }

    /// <summary>An entry with its own name in the content, and its place on the disk, which is a path below the target.</summary>
    private sealed record SavedEntry(string Name, string Place, TarEntryType Type, UnixFileMode Mode, DateTime Time);
}
