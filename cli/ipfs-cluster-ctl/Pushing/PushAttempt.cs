using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Folders;
using Cluster.Ctl.Mirroring;
using Cluster.Model;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Pushing;

/// <summary>Makes one attempt at a push, on the version that is the newest when it begins. For one use.</summary>
internal sealed class PushAttempt(Invocation invocation, CtlContext context, PushOptions options, PushTarget target)
{
    private const int MaxNamedConflicts = 10;
    private const long UsualBlockBytes = 256 << 10;

    /// <summary>
    /// The list of a version's blocks finds content that was copied. It takes 11 bytes for each block, so it is fetched if it is about a
    /// hundredth of what would be sent.
    /// </summary>
    private const long NewBytesPerListedBlock = 1024;
    private const long MinNewBytesForList = 8 << 20;

    private readonly string _source = TreeCache.CreateKey(Environment.MachineName, options.Directory, target.Name);
    private readonly string? _cachePath =
        TreeCache.GetPath(invocation.Channels.Environment, "push", options.Directory, $"{options.Owner}/{target.Name}");

    private readonly PushResult _result = new(target, options.IsDryRun);

    /// <summary>The query of the upload, which reads it again for each request.</summary>
    private readonly GoQuery _parameters = PinOptionsQuery.ToValues(options.Pin);
    private AddProgress? _progress;

    /// <summary>Whether an earlier attempt has left out blocks that the peer did not find, so that it must list them.</summary>
    public bool NeedsList { get; init; }

    /// <summary>Whether an earlier attempt has failed to heal the folder with the blocks that a holder had named.</summary>
    public bool SendsAllIfDamaged { get; init; }

    /// <summary>Whether the attempt has found the folder damaged.</summary>
    public bool HasMetDamage { get; private set; }

    /// <summary>Whether the cluster keeps pieces of this push.</summary>
    public bool HasPieces { get; private set; }

    /// <exception cref="CommandException">The push is refused.</exception>
    /// <exception cref="ClusterApiException">A request has failed.</exception>
    public async Task<PushResult> RunAsync(CancellationToken cancellationToken)
    {
        var format = GetFormat();
        var top = ReadTop();
        using var cache = TreeCache.Open(_cachePath);
        var usable = options.ReadsAll || cache is null || GetFormat(cache.Root.Link.Cid) != format ? null : cache;
        var scan = Scan(top, usable, isCacheStored: !NeedsList && usable?.Root.Link.Cid == target.Directory, cancellationToken);
        await using var upload = options.IsDryRun ? null : CreateUpload(scan, format);
        try
        {
            var mustHeal = upload is not null && await ListAsync(upload, cancellationToken);
            if (mustHeal)
                scan = Scan(top, cache: null, isCacheStored: false, cancellationToken);
            upload?.AddKnown(scan.Scanner.ReplacedBlocks);
            var foreign = options.IsForced ? ForeignChanges.None : await ReadForeignChangesAsync(cache, cancellationToken);
            var needsRequest = mustHeal || (options.HasPinOptions && upload is not null);
            if (!scan.Root.IsUnchanged || needsRequest)
                await BuildAndSendAsync(new(scan, format, upload, foreign, mustHeal, needsRequest, cache), cancellationToken);
            if (upload is not null && !_result.Differs && !mustHeal)
                await upload.DiscardPiecesAsync(cancellationToken);
            _result.Problems.AddRange(scan.Scanner.Skipped);
            return _result;
        }
        finally
        {
            HasPieces = upload?.HasPieces == true;
            _progress?.Clear();
        }
    }

    /// <summary>An inline root says nothing about the hash function.</summary>
    private static ImportOptions GetFormat(Cid root) => new()
    {
        CidVersion = root.Version,
        HashFunction = MultihashCode.NameOf(root.Multihash.Code == MultihashCode.Identity ? MultihashCode.Sha2_256 : root.Multihash.Code),
    };

    private ImportOptions GetFormat()
    {
        if (!target.Root.IsDefined)
            return new() { CidVersion = options.CidVersion ?? 0, HashFunction = MultihashCode.NameOf(MultihashCode.Sha2_256) };
        return (options.CidVersion ?? target.Root.Version) == target.Root.Version
            ? GetFormat(target.Root)
            : throw new CommandException(string.Empty, $"the folder has CID version {target.Root.Version}, so leave --cid-version out.");
    }

    private FileStamp ReadTop()
    {
        var (stamp, error) = FileStamp.Read(options.Directory);
        var path = Path.TrimEndingDirectorySeparator(options.Directory);
        return error is null && stamp.Kind == FileKind.Folder
            ? stamp
            : throw new CommandException(string.Empty, $"{path}: {error?.Text ?? "not a directory"}. Nothing was pushed.");
    }

    private TreeScan Scan(FileStamp top, TreeCache? cache, bool isCacheStored, CancellationToken cancellationToken)
    {
        var caches = TreeCache.GetDirectory(invocation.Channels.Environment);
        var scanner = new TreeScanner(options.Directory, options.Filter, cache, isCacheStored)
        {
            CacheDirectory = caches is not null && FileStamp.Read(caches) is (var stamp, null) ? stamp : null,
            MaxDepth = ImportPath.MaxDepth - 1 - target.Path.Split('/', StringSplitOptions.RemoveEmptyEntries).Length,
        };
        var root = scanner.Scan(top, cancellationToken);
        if (scanner.IsEmpty && !options.IsForced)
        {
            var text = $"{options.Directory} has no files{(options.Filter.Rules.Count > 0 ? " besides the ignored ones" : "")}, as when "
                + "a disk is not mounted. Nothing was pushed. If it should be empty, add --force.";
            throw new CommandException(string.Empty, text);
        }

        return new(scanner, root, cache, isCacheStored);
    }

    private PushUpload CreateUpload(TreeScan scan, ImportOptions format)
    {
        var creates = !target.Root.IsDefined;
        var parameters = _parameters
            .Set("folder", target.Folder).Set("owner", options.Owner).Set("create", creates ? "true" : "false")
            .Set("path", creates ? "" : target.Path).Set("expected", target.Directory.IsDefined ? $"{target.Directory}" : "")
            .Set("message", options.Message).Set("source", _source)
            .Set("cid-version", $"{format.CidVersion}").Set("hash", format.HashFunction);
        var scanner = scan.Scanner;
        var storedBlocks = scanner.FileCount + ((scanner.TotalBytes - scanner.ChangedBytes) / UsualBlockBytes);
        var isListCheap = scanner.ChangedBytes >= Math.Max(MinNewBytesForList, storedBlocks * NewBytesPerListedBlock);
        _progress = AddProgress.Create(invocation.Channels, scanner.ChangedBytes, quiet: options.IsQuiet || context.Json);
        var delta = new DeltaOptions
        {
            Parameters = parameters,
            Source = _source,
            Base = target.Root,
            KnowsBase = scan.IsCacheStored && !isListCheap,
            UsesDamagedBase = !SendsAllIfDamaged,

            // It only sets the size of the pieces, and all files may turn out to be needed.
            ContentBytes = scanner.TotalBytes,
            Progress = _progress is null ? null : _progress.Report,
            NoteAsync = NoteAsync,
        };
        return new(context.Client, delta, context.Clock);
    }

    /// <summary>Returns whether all files must be read, because the folder's copies cannot be relied on.</summary>
    private async Task<bool> ListAsync(PushUpload upload, CancellationToken cancellationToken)
    {
        await upload.ListAsync(cancellationToken);
        if (!target.Root.IsDefined || upload.IsBaseSound)
            return false;
        if (!upload.IsBaseDamaged && !options.IsForced)
            throw new NoGoodCopyException(target.Root);
        HasMetDamage = upload.IsBaseDamaged;
        _result.Warnings.Add(HasMetDamage
            ? "a copy of the folder was damaged, so all files were read, and what was lost has been sent again."
            : "the folder had no good copy, so all files were sent again.");
        return true;
    }

    private async Task<ForeignChanges> ReadForeignChangesAsync(TreeCache? cache, CancellationToken cancellationToken)
    {
        var remaining = cache?.Root is { } pushed && pushed.Link.Cid == target.Directory ? pushed.ForeignPaths : null;
        if (!target.Root.IsDefined || remaining is [])
            return ForeignChanges.None;
        List<FolderVersion> versions = [];
        await foreach (var version in PushTarget.ListVersionsAsync(context.Client, target.Folder, options.Owner, cancellationToken))
        {
            versions.Add(version);
            if (version.PushSource == _source)
                break;
        }

        var changes = ForeignChanges.FromHistory(versions, _source);
        if (remaining is not null)
            changes.LimitTo(remaining);
        return changes;
    }

    /// <summary>Returns the paths that keep a foreign change. Even a forced push cannot replace what it cannot read.</summary>
    private async Task<string[]> FindForeignPathsAsync(PushPlan plan, List<PathProblem> problems, CancellationToken cancellationToken)
    {
        var foreign = options.IsForced && problems.Count > 0
            ? await ReadForeignChangesAsync(plan.OpenCache, cancellationToken)
            : plan.Foreign;
        return
        [
            .. problems.Select(problem => (Path: GetFolderPath(problem.Path), problem.KeepsEarlier))
                .Where(each => foreign.IsUndone(each.Path, each.KeepsEarlier ? DifferenceKind.Changed : DifferenceKind.Added))
                .Select(static each => each.Path),
        ];
    }

    private async Task BuildAndSendAsync(PushPlan plan, CancellationToken cancellationToken)
    {
        var scan = plan.Scan;
        using var writer = new TreeCacheWriter(_cachePath);
        var stored = new StoredTree(context.Client, target, scan.IsCacheStored ? scan.Cache : null) { MayBeDamaged = plan.MustHeal };
        var builder = new TreeBuilder(
            new(options.Directory, plan.Format, scan.Cache, scan.IsCacheStored, stored, writer, plan.Upload), context.Clock);
        var (tree, block) = await builder.BuildAsync(scan.Root, "", cancellationToken);

        // If a disk is unmounted during the push, its files seem to have vanished.
        if (ReadTop().Inode != scan.Root.Stamp.Inode)
            throw new CommandException(string.Empty, $"{options.Directory} has been unmounted or replaced meanwhile. Nothing was pushed.");
        _result.Problems.AddRange(builder.Problems);
        _result.Differs = tree.Link.Cid != target.Directory;
        if (_result.Differs)
            await CompareAsync(stored, writer, tree, plan.Foreign, cancellationToken);
        if (plan.Upload is not { } upload)
            return;
        var foreignPaths = await FindForeignPathsAsync(plan, builder.Problems, cancellationToken);
        if (_result.Differs || plan.NeedsRequest)
        {
            if (foreignPaths.Length > 0)
                _parameters.Set("source", ForeignChanges.GetPartialSource(_source));
            var root = target.Root.IsDefined ? block : await builder.WrapAsync(block, target.Path, cancellationToken);
            _result.Response = await upload.FinishAsync(root, cancellationToken);
            _result.SentBytes = upload.SentBytes;
            _result.Warnings.AddRange(_result.Response.Warnings);
        }

        // Windows does not replace a file that is open.
        plan.OpenCache?.Dispose();
        writer.Save(tree with { ForeignPaths = foreignPaths });
        if (writer.Failure is { } failure)
            _result.Warnings.Add($"{_cachePath} cannot be written ({failure}), so the next push reads more. XDG_CACHE_HOME moves it.");
    }

    /// <summary>Counts the changes, prints them for a dry run, and refuses those that would undo the work of others.</summary>
    private async Task CompareAsync(
        StoredTree stored, TreeCacheWriter writer, CachedEntry tree, ForeignChanges foreign, CancellationToken cancellationToken)
    {
        List<string> named = [];
        var conflicts = 0;
        await new TreeComparer(stored, writer, ReportAsync).CompareAsync("", stored.Root, tree, cancellationToken);
        if (conflicts == 0)
            return;
        var others = conflicts > named.Count ? $", and {conflicts - named.Count} more" : "";
        var paths = string.Join(", ", named) + others;
        var text = foreign.IsFirstPush
            ? $"the push would change or remove entries of {target.Name} that are not known to come from this directory: {paths}. "
                + "Nothing was pushed. Check the name of the folder, and add --force if you want to replace them."
            : $"the push would undo what others have changed in {target.Name} since the last one: {paths}. "
                + "Nothing was pushed. Copy what you want to keep into the directory, and then add --force.";
        throw new CommandException(string.Empty, text);

        async ValueTask ReportAsync(TreeChange change)
        {
            _result.Count(change);
            var path = GetFolderPath(change.Path);
            if (foreign.IsUndone(path, change.Kind) && ++conflicts <= MaxNamedConflicts)
                named.Add(change.Path + DescribeOrigin(foreign.FindVersion(path)));
            if (options.IsDryRun && context.Json)
                _result.Changes.Add(change);
            else if (options is { IsDryRun: true, IsQuiet: false })
                await invocation.Output.WriteAsync(PushResult.Format(change), cancellationToken);
        }
    }

    private static string DescribeOrigin(FolderVersion? version) =>
        version is null ? "" : $" (version {version.Number}{(version.Author.Length > 0 ? $" by {version.Author}" : "")})";

    private string GetFolderPath(string path) => TreePaths.Join(target.Path, path).TrimEnd('/');

    private async Task NoteAsync(string text)
    {
        _progress?.Clear();
        if (!options.IsQuiet)
            await FolderChange.NoteAsync(invocation, text);
    }

    private sealed record TreeScan(TreeScanner Scanner, ScannedDirectory Root, TreeCache? Cache, bool IsCacheStored);

    private sealed record PushPlan(
        TreeScan Scan, ImportOptions Format, PushUpload? Upload, ForeignChanges Foreign, bool MustHeal, bool NeedsRequest,
        TreeCache? OpenCache);
}
