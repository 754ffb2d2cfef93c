using System.Formats.Tar;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Platform;
using Cluster.Model;
using Cluster.Web;
using Ipld;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Ctl.Downloads;

/// <summary>
/// Saves a tar archive with one top entry under a new name. Whoever added the content chose its names and links, so the archive is
/// not trusted: an entry is written only into a directory that this class has created, and only under a name that is still free. No
/// link is ever followed. The result is built in a <see cref="StagingFolder"/> and renamed at the end. Not thread-safe.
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
    private string _root = string.Empty;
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

    /// <summary>The entries in the order in which they were begun.</summary>
    public IReadOnlyList<SavedEntry> Entries => _entries.Values;

    public bool Contains(string source) => _entries.ContainsKey(source);

    /// <summary>Saves a whole archive, and leaves nothing behind if that fails.</summary>
    public async Task ExtractAsync(Stream archive, CancellationToken cancellationToken)
    {
        using var staging = StagingFolder.Open(target, content: string.Empty);
        Begin(staging);
        await ExtractPartAsync(archive, string.Empty, cancellationToken);
        Finish();
    }

    /// <summary>Begins to work in a directory, with the entries that an earlier run has kept there.</summary>
    public void Begin(StagingFolder staging)
    {
        _root = staging.Root;
        foreach (var entry in staging.TakeEntries())
            _entries[entry.Source] = entry;
        Files = Entries.Count(static entry => IsFile(entry.Type));
        Bytes = Entries.Sum(static entry => entry.Written.Bytes);
    }

    /// <summary>Adds the entries of an archive to those that are saved.</summary>
    /// <param name="archive">The archive.</param>
    /// <param name="source">The path of its top entry in the content. If it is empty, the archive replaces all that was saved.</param>
    /// <param name="cancellationToken">Interrupts the work.</param>
    /// <exception cref="InvalidDataException">An entry is unsafe, or the archive is invalid.</exception>
    /// <exception cref="IOException">The archive breaks off, or a file cannot be written.</exception>
    public async Task ExtractPartAsync(Stream archive, string source, CancellationToken cancellationToken)
    {
        if (source.Length == 0)
        {
            _entries.Clear();
            Files = 0;
            Bytes = 0;
            if (FileStatus.Read(_root).Status.Kind == FileKind.Folder)
                Directory.Delete(_root, recursive: true);
            else
                File.Delete(_root);
        }

        _top = null;
        await using var reader = new TarEntryReader(archive);
        while (await reader.ReadAsync(cancellationToken) is var (entry, name, linkName))
        {
            var saved = Place(entry, name, source);
            using var file = Create(entry, linkName, Path.Join(_root, saved.Place));
            _entries.Add(saved.Source, saved);
            if (file is not null && saved.Length > 0)
                await AppendAsync(file, saved, entry.DataStream ?? Stream.Null, cancellationToken);
        }

        // A response that was broken off throws at its end.
        await archive.CopyToAsync(Stream.Null, cancellationToken);
        if (_top is null)
            throw new InvalidDataException("the peer sent an empty archive");
    }

    /// <summary>Writes the bytes that a file still lacks.</summary>
    public async Task AppendAsync(SavedEntry entry, Stream data, CancellationToken cancellationToken)
    {
        using var file = File.OpenHandle(Path.Join(_root, entry.Place), FileMode.Open, FileAccess.Write);
        await AppendAsync(file, entry, data, cancellationToken);
    }

    /// <summary>Moves the complete content to the target.</summary>
    public void Finish()
    {
        Directory.Move(_root, target);

        // This comes last, because .NET can neither move nor delete a read-only directory or a name that is not UTF-8. A directory comes
        // after its entries, whose changes would alter its time.
        for (var i = _entries.Count - 1; i >= 0; i--)
            Complete(_entries.GetAt(i).Value);
    }

    private static bool IsFile(TarEntryType type) => type is TarEntryType.RegularFile or TarEntryType.V7RegularFile;

    private static InvalidDataException Reject(string name, string reason) =>
        new($"the content has an entry \"{LocalNames.Escape(name, forWindows: false)}\" that {reason}");

    private async Task AppendAsync(SafeFileHandle file, SavedEntry entry, Stream data, CancellationToken cancellationToken)
    {
        while (await data.ReadAsync(_buffer, cancellationToken) is > 0 and var read)
        {
            if (entry.Written.Bytes + read > entry.Length)
                throw Reject(entry.Name, "is longer than the peer has announced");

            // An asynchronous write would only hand each small file to another thread.
            RandomAccess.Write(file, _buffer.AsSpan(0, read), entry.Written.Bytes);
            entry.Written = SavedEntry.Extend(entry.Written, _buffer.AsSpan(0, read));
            Bytes += read;
            Progress?.Invoke(Files, Bytes);
        }

        if (entry.Written.Bytes != entry.Length)
            throw new EndOfStreamException();
    }

    /// <summary>Chooses the place of an entry below the root.</summary>
    private SavedEntry Place(TarEntry entry, string name, string top)
    {
        name = name.EndsWith('/') ? name[..^1] : name;
        var parts = name.Split('/');
        if (parts[0] != (_top ??= parts[0]) || Array.Exists(parts, static part => part is "" or "." or ".." || part.Contains('\0')))
            throw Reject(name, "would be saved outside of its directory");
        var source = top + name[parts[0].Length..];
        if (Contains(source))
            throw Reject(name, "has the name of another one");
        var slash = source.LastIndexOf('/');
        var place = slash < 0 ? string.Empty
            : _entries.GetValueOrDefault(source[..slash]) is { Type: TarEntryType.Directory } parent
                ? FindFreePlace(parent.Place, LocalNames.Fit(source[(slash + 1)..], ForWindows))
                : throw Reject(name, "is not in a directory of the content");
        var length = IsFile(entry.EntryType) ? entry.Length : 0;
        return new(source, place, entry.EntryType, entry.Mode & Permissions, entry.ModificationTime.UtcDateTime, length);
    }

    // Different names can meet, because Windows and macOS ignore letter case, and because an escaped name may exist as it is.
    private string FindFreePlace(string folder, string name)
    {
        var wanted = Path.Join(folder, name);
        var place = wanted;
        while (FileStatus.Read(Path.Join(_root, place)).Error is null)
            place = Path.Join(folder, LocalNames.AddNumber(name, _numbers[wanted] = _numbers.GetValueOrDefault(wanted, 1) + 1));
        return place;
    }

    /// <returns>The open file, if the entry is one.</returns>
    private SafeFileHandle? Create(TarEntry entry, string linkName, string path)
    {
        switch (entry.EntryType)
        {
            case TarEntryType.Directory:
                Directory.CreateDirectory(path);
                break;
            case TarEntryType.SymbolicLink when linkName.Length > 0 && !linkName.Contains('\0'):
                if (ForWindows)
                    File.WriteAllBytes(path, FileNameText.ToBytes(linkName));
                else
                    CLibrary.CreateLink(path, FileNameText.ToBytes(linkName));
                break;
            case var type when IsFile(type):
                var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
                Files++;
                return file;
            default:
                throw Reject(entry.Name, "is no file, directory or symbolic link");
        }

        return null;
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
        try
        {
            if (!ForWindows)
                CLibrary.SetModified(path, Mirroring.FileTime.FromDate(entry.Time));
            else if (entry.Type != TarEntryType.SymbolicLink)
                (isDirectory ? (FileSystemInfo)new DirectoryInfo(path) : new FileInfo(path)).LastWriteTimeUtc = entry.Time;

            // Content without a stored mode arrives with the default one, and then the user's umask decides.
            var isStored = entry.Mode != (isDirectory ? DefaultDirectoryMode : DefaultFileMode);
            if (isStored && !ForWindows && entry.Type != TarEntryType.SymbolicLink)
                File.SetUnixFileMode(path, entry.Mode);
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
}
