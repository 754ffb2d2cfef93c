using System.Runtime.CompilerServices;
using Cluster.Ctl.Ignoring;
using Cluster.Model;
using Cluster.RestClient;

namespace Cluster.Ctl.Commands;

/// <summary>The files, folders, symlinks and URLs of an <c>add</c>, in the order in which they are sent.</summary>
internal sealed class UploadSources
{
    private const string StandardInput = "-";
    private const string StandardInputName = "stdin";
    private const int MaxNamesShown = 3;

    private readonly List<Source> _sources = [];
    private readonly List<string> _notes = [];
    private readonly List<string> _firstSkipped = [];
    private readonly UploadFilter _filter;
    private long _skipped;
    private (long Bytes, long Entries)? _size;

    private UploadSources(UploadFilter filter) => _filter = filter;

    /// <summary>The local error that ended the upload; null without one. The request then fails, too, but does not tell why.</summary>
    public CommandException? Failure { get; private set; }

    /// <summary>The name of the only file, folder or URL, or "stdin"; empty if there are several, or if it is another pipe.</summary>
    public string SingleName =>
        _sources is [({ IsStream: false } or { Name: StandardInputName }) and var only] ? only.Name : string.Empty;

    /// <summary>The name that each argument has in the upload.</summary>
    public IEnumerable<string> Names => _sources.Select(static source => source.Name);

    /// <summary>Whether one of the arguments is a directory.</summary>
    public bool HasDirectory =>
        _sources.Exists(static source => source.Open is null && FileStatus.Read(source.Path).Status.Kind == FileKind.Folder);

    /// <summary>The name of a directory in which the upload has all sources; empty for none.</summary>
    public string Parent { get; set; } = string.Empty;

    /// <summary>The attributes of the local files that are stored.</summary>
    public PreserveOptions Preserved { get; set; }

    /// <summary>The full paths; null if one source is a URL or a stream, which cannot be read again.</summary>
    public IEnumerable<string>? LocalPaths =>
        _sources.TrueForAll(static source => source.Open is null) ? _sources.Select(static source => source.Path) : null;

    /// <summary>Checks every given path before anything is sent.</summary>
    /// <exception cref="CommandException">A path cannot be added.</exception>
    public static UploadSources Open(IReadOnlyList<string> arguments, bool recursive, UploadFilter filter, EndpointOptions endpoints, Stream input)
    {
        if (arguments.Count(argument => argument == StandardInput) > 1)
            throw new CommandException(string.Empty, "standard input can be read only once, so give - only once");
        var sources = new UploadSources(filter);
        foreach (var argument in arguments)
        {
            if (argument == StandardInput)
            {
                sources._sources.Add(new(StandardInputName, string.Empty) { Open = _ => Task.FromResult(input), IsStream = true });
            }
            else if (IsUrl(argument) && Uri.TryCreate(argument, UriKind.Absolute, out var url))
            {
                var name = Uri.UnescapeDataString(url.AbsolutePath.Split('/')[^1]);
                sources._sources.Add(new(name, argument) { Open = token => UrlDownloader.OpenAsync(url, endpoints, token) });
            }
            else
            {
                sources._sources.Add(sources.Find(Cleaned(argument), recursive));
            }
        }

        return sources;
    }

    /// <summary>Returns the notes for the user. Dot files are not mentioned beside JSON, which a script may read from both outputs.</summary>
    public IEnumerable<string> GetNotes(bool isJson)
    {
        var names = string.Join(", ", _firstSkipped) + (_skipped > MaxNamesShown ? $" and {_skipped - MaxNamesShown} more" : "");
        return !isJson && _skipped > 0 ? [.. _notes, $"left out {names}. Add --hidden to upload names that start with a dot."] : _notes;
    }

    /// <summary>Returns the size of the local files for the progress; sizes of URLs are unknown.</summary>
    public long TotalBytes() => TryMeasure().Bytes;

    /// <summary>Returns about the most blocks that the local files can have. Nodes that link chunks add less than a hundredth.</summary>
    public long EstimateBlocks(int chunkBytes) => TryMeasure().Entries + (TotalBytes() / chunkBytes * 101 / 100);

    /// <summary>Returns the size of the local files.</summary>
    /// <exception cref="CommandException">One of them cannot be added.</exception>
    public long MeasureFiles() => Measure().Bytes;

    public async IAsyncEnumerable<UploadPart> PartsAsync([EnumeratorCancellation] CancellationToken cancel = default)
    {
        _skipped = 0;
        _firstSkipped.Clear();
        if (Parent.Length > 0)
            yield return new UploadPart(Parent, MultipartUpload.FolderType, static _ => Task.FromResult(Stream.Null));
        foreach (var source in _sources)
        {
            var name = Parent.Length > 0 ? $"{Parent}/{source.Name}" : source.Name;
            if (source.Open is not null)
            {
                yield return new UploadPart(name, MultipartUpload.FileType, source.Open) { AbsolutePath = source.Path };
                continue;
            }

            using var files = FolderWalk.List(source.Path, name, _filter, CountSkipped).GetEnumerator();
            while (Noting(files.MoveNext))
            {
                cancel.ThrowIfCancellationRequested();
                var file = files.Current;
                yield return new UploadPart(file.Name, ContentType(file.Status.Kind), _ => Task.FromResult(Noting(() => OpenContent(file))))
                {
                    AbsolutePath = file.Status.Kind == FileKind.Symlink ? string.Empty : file.Path,
                    Attributes = Noting(() => Preserved.Read(file.Path)),
                };
            }
        }

        await Task.CompletedTask;
    }

    private (long Bytes, long Entries) Measure() => _size ??= _sources.Where(source => source.Open is null)
        .SelectMany(source => FolderWalk.List(source.Path, string.Empty, _filter))
        .Select(static file => file.Status.Kind == FileKind.Regular ? file.Status.Size : 0)
        .Aggregate((Bytes: 0L, Entries: 0L), static (sum, size) => (sum.Bytes + size, sum.Entries + 1));

    private (long Bytes, long Entries) TryMeasure()
    {
        try
        {
            return Measure();
        }
        catch (CommandException)
        {
            // The upload will meet the same file and report it.
            return default;
        }
    }

    private Source Find(string path, bool recursive)
    {
        if (path.Length == 0)
            throw new CommandException(string.Empty, "one of the paths is empty");
        if (FileStatus.Read(path).Error is not null && Model.PinLists.PinListItem.ParseTarget(path) is not null)
            throw new CommandException(string.Empty, $"{path}: no such file. To keep content that is in IPFS already, use \"pin add\".");
        var kind = FolderWalk.GetStatus(path).Kind;
        var full = Mirroring.DirectoryArgument.GetFullPath(path);
        var name = Path.GetFileName(full);
        var target = FileStatus.Read(path, followLinks: true) is { Error: null } followed ? followed.Status.Kind : kind;
        if (kind == FileKind.Folder && !recursive)
            throw new CommandException(string.Empty, $"{path} is a directory. Add -r to upload it with its contents.");
        if (FileStatus.Read(full).Status.Kind != FileKind.Symlink)
            return new(name, full);

        // With the slash, the system follows the link. Links further down are stored as links.
        if (target == FileKind.Folder && recursive)
            return new(name, full + Path.DirectorySeparatorChar);

        // A shell's <(command) and /dev/stdin are links to pipes. The content is added, not the link.
        if (target == FileKind.NamedPipe)
        {
            var pipe = new FoundFile(full, name, new(target, 0));
            return new(name, string.Empty) { Open = _ => Task.FromResult(Noting(() => OpenContent(pipe))), IsStream = true };
        }

        var advice = target == FileKind.Folder ? "Add -r to upload the directory" : "To upload the file, name the path";
        _notes.Add($"{path} is a symbolic link, and only the link was stored. {advice} that it points to.");
        return new(name, full);
    }

    private void CountSkipped(string name)
    {
        if (++_skipped <= MaxNamesShown)
            _firstSkipped.Add(name);
    }

    private static string ContentType(FileKind kind) => kind switch
    {
        FileKind.Folder => MultipartUpload.FolderType,
        FileKind.Symlink => MultipartUpload.SymlinkType,
        _ => MultipartUpload.FileType,
    };

    private Stream OpenContent(FoundFile file)
    {
        if (file.Status.Kind == FileKind.Folder)
            return Stream.Null;
        if (file.Status.Kind == FileKind.Symlink)
        {
            var (target, error) = FileStatus.ReadLink(file.Path);
            return error is null ? new MemoryStream(target) : throw new CommandException(string.Empty, $"readlink {file.Path}: {error}");
        }

        try
        {
            var content = new FileStream(file.Path, new FileStreamOptions
            {
                Mode = FileMode.Open, Access = FileAccess.Read, Share = FileShare.ReadWrite | FileShare.Delete,
                Options = FileOptions.SequentialScan, BufferSize = 0,
            });
            const string Changed = "has changed while it was read, so nothing was pinned. Stop the program that writes it, or add a copy.";
            return content.CanSeek ? new UnchangedFileStream(content, () => Failure = new(string.Empty, $"{file.Path} {Changed}")) : content;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(string.Empty, $"open {file.Path}: {ErrorText.Cause(error)}");
        }
    }

    /// <summary>Notes the error of a file before it ends the request.</summary>
    private T Noting<T>(Func<T> step)
    {
        try
        {
            return step();
        }
        catch (CommandException error)
        {
            Failure = error;
            throw;
        }
    }

    private static bool IsUrl(string text) =>
        text.StartsWith("http://", StringComparison.OrdinalIgnoreCase) || text.StartsWith("https://", StringComparison.OrdinalIgnoreCase);

    private static string Cleaned(string path)
    {
        if (path.Length == 0)
            return path;

        // A root keeps its separator, because C: without one means the current directory of that drive.
        var trimmed = path;
        while (Path.TrimEndingDirectorySeparator(trimmed) is var shorter && shorter.Length < trimmed.Length)
            trimmed = shorter;
        while (trimmed.StartsWith("./", StringComparison.Ordinal) && trimmed.Length > 2)
            trimmed = trimmed[2..];
        return trimmed.Length == 0 ? "/" : trimmed;
    }

    /// <summary>An argument: its name in the upload, and its full path or its URL.</summary>
    private sealed record Source(string Name, string Path)
    {
        /// <summary>Opens a URL or a stream; null for what is read from its path.</summary>
        public Func<CancellationToken, Task<Stream>>? Open { get; init; }

        public bool IsStream { get; init; }
    }
}
