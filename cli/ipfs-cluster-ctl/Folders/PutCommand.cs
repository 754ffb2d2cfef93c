using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Ignoring;
using Cluster.RestClient;
using Google.Protobuf;
using Option = Cluster.CommandLine.Option;

namespace Cluster.Ctl.Folders;

/// <summary><c>folder put</c>. Small files travel with the change, and anything else is uploaded first and then linked.</summary>
internal static class PutCommand
{
    // With the overhead of JSON, the request stays below the megabyte that proxies accept by default.
    private const int MaxInlineBytes = 640 << 10;
    private const int BytesPerStep = 64;

    public static Command Command { get; } = new("put", "Add or replace files in a stored folder")
    {
        Description = $"""
            Copies files into the directory PATH, which is created if it is missing. As with
            cp, a single source gets the name PATH, unless that is a directory or ends in /.

            {FolderCommands.SharedHelp}

            The CID version, the hash and the kind of leaves come from the folder. Repeat the
            --profile, --chunker or --layout of its add to get the CID of a full add.

            Example:
              ipfs-cluster-ctl folder put new.jpg notes.txt photos/2027/
            """,
        Arguments = "<file>... <FOLDER/PATH>",
        Options =
        [
            Option.Boolean("Copy directories too, and merge them with those that exist", "recursive", "r"),
            Option.Boolean("With -r, also upload names that start with a dot", "hidden", "H"),
            FolderOptions.NoClobber,
            .. UploadFilter.Options,
            .. PreserveOptions.Options,
            .. FolderOptions.Change,
            Option.Text("Cut files into blocks by size-BYTES or rabin-MIN-AVG-MAX", "chunker", "s") with { Default = "size-262144" },
            Option.Text("Shape of a file's tree of blocks: balanced or trickle", "layout"),
            Option.Boolean("Use raw leaves, even if the folder shows none", "raw-leaves"),
            Uploader.Full,
        ],
        Action = FolderChange.Command(RunAsync),
    };

    /// <exception cref="CommandException">Two of the names are equal.</exception>
    public static void RequireDistinct(IEnumerable<string> names)
    {
        if (names.CountBy(static name => name).FirstOrDefault(static count => count.Value > 1).Key is { } repeated)
            throw new CommandException(string.Empty, $"two sources have the name \"{repeated}\", so one would replace the other.");
    }

    private static async Task RunAsync(Invocation invocation, CtlContext context, CancellationToken cancellationToken)
    {
        if (invocation.Arguments.Count < 2)
            throw new CommandException("parsing arguments", "give the files, and then their place in the folder, such as photos/2027/");
        var format = ReadFormat(invocation);
        var given = invocation.Arguments.SkipLast(1);
        string[] paths = [.. OperatingSystem.IsWindows() ? given.SelectMany(Platform.Wildcards.Expand) : given];
        var input = paths.Contains("-") ? await invocation.OpenInputAsync() : Stream.Null;
        var filter = UploadFilter.FromOptions(invocation);
        var sources = UploadSources.Open(paths, invocation.Boolean("recursive"), filter, context.Endpoints, input);
        sources.Preserved = PreserveOptions.FromOptions(invocation, "raw-leaves");
        RequireDistinct(sources.Names);
        var target = await FolderPath.ResolveAsync(invocation, invocation.Arguments[^1], cancellationToken);
        var owner = invocation.Text("owner");
        var noReplace = invocation.Boolean("no-clobber");
        var change = new FolderChange(invocation, target, format);

        // As with cp, "DIR/." stands for the contents of a directory.
        bool? renames = paths is not [var single] ? false
            : Path.GetFileName(Path.TrimEndingDirectorySeparator(single)) == "." ? true
            : target.EndsWithSlash || target.Path.Length == 0 ? false
            : sources.HasDirectory ? !await change.IsDirectoryAsync(cancellationToken) : null;
        if (await TryReadAsync(sources, target, cancellationToken) is { } entries)
        {
            await ChangeAsync(isRenamed =>
                entries.Select(entry => CreateStep(Place(entry.Part.Name, isRenamed), entry.Part, entry.Data, noReplace)));
        }
        else
        {
            await using var upload = new FolderUploader(invocation, context, sources);
            var uploaded = await upload.SendAsync(new() { Folder = target.Folder, Owner = owner, Format = format }, cancellationToken);
            await ChangeAsync(isRenamed => [CreateLink(isRenamed ? $"{uploaded}/{sources.Names.Single()}" : uploaded)]);

            // A change ends only pins of the folder's owner.
            upload.IsUnpinned = owner.Length == 0;
        }

        foreach (var note in sources.GetNotes(context.Json))
            await invocation.NoteAsync(note);

        FolderStep CreateLink(string source) =>
            new() { Link = new() { Path = target.Path, Source = source, UnpinSource = true, NoReplace = noReplace } };

        string Place(string name, bool isRenamed) => FolderPath.Join([target.Path, .. name.Split('/').Skip(isRenamed ? 1 : 0)]);

        Task ChangeAsync(Func<bool, IEnumerable<FolderStep>> createSteps) => renames is { } known
            ? change.RunAsync(createSteps(known), cancellationToken)
            : change.RenameOrEnterAsync(createSteps, cancellationToken);
    }

    private static FolderFormat ReadFormat(Invocation invocation)
    {
        if (invocation.Text("layout") is not ("" or "balanced" or "trickle"))
            throw new CommandException("parsing layout", "give balanced or trickle");
        return ProfileOption.Read(invocation, "layout", "chunker", "raw-leaves") is { } profile ? new() { Profile = profile.Name } : new()
        {
            Chunker = invocation.Text("chunker"),
            Trickle = invocation.Text("layout") == "trickle",
            RawLeaves = invocation.Boolean("raw-leaves"),
        };
    }

    private static FolderStep CreateStep(string path, UploadPart part, ByteString data, bool noReplace)
    {
        if (part.ContentType == MultipartUpload.FolderType)
            return new() { MakeDirectory = new() { Path = path } };
        var isSymlink = part.ContentType == MultipartUpload.SymlinkType;
        return new() { Put = new() { Path = path, Data = data, Symlink = isSymlink, NoReplace = noReplace } };
    }

    /// <summary>Reads all sources; null if they may not fit into one request. A pipe or a URL has no known size.</summary>
    /// <remarks>A step has no mode and no time, so files that keep them are uploaded too.</remarks>
    private static async Task<List<(UploadPart Part, ByteString Data)>?> TryReadAsync(
        UploadSources sources, FolderPath target, CancellationToken cancellationToken)
    {
        if (sources.LocalPaths is null || sources.Preserved.IsAny || sources.MeasureFiles() > MaxInlineBytes)
            return null;
        var entries = new List<(UploadPart, ByteString)>();
        var bytes = 0L;
        await foreach (var part in sources.PartsAsync(cancellationToken))
        {
            await using var content = await part.Open(cancellationToken);
            var data = await ByteString.FromStreamAsync(content, cancellationToken);
            entries.Add((part, data));

            // JSON can take six bytes for a character of a path.
            if ((bytes += data.Length + BytesPerStep + (6 * (target.Path.Length + part.Name.Length))) > MaxInlineBytes)
                return null;
        }

        return entries;
    }
}
