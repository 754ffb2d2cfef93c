using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;
using Cluster.Web;

namespace Cluster.Ctl.Pulling;

/// <summary>
/// Compares a stored directory with a local one, and changes neither. It enters only real directories and only accepts plain names, so no
/// entry that it returns lies outside of the root. For one use.
/// </summary>
/// <param name="root">The full path of the local directory.</param>
/// <param name="state">The records of earlier pulls.</param>
/// <param name="options">The options.</param>
/// <param name="onProblem">Receives each path that must be left alone, with the reason.</param>
internal sealed class CopyComparer(string root, CopyState state, CopyOptions options, Action<string, string> onProblem)
{
    private static readonly Dictionary<string, CopyRecord> NoRecords = [];

    /// <summary>The directories and the entries that may differ. Each directory comes before what is in it.</summary>
    public List<CopyEntry> Entries { get; } = [];

    /// <summary>The temporary files of pulls that were interrupted.</summary>
    public List<CopyEntry> Leftovers { get; } = [];

    /// <summary>Whether the stored directory only stands for a single file, so that other local entries do not matter.</summary>
    public bool IsSingleFile { get; init; }

    /// <summary>Whether the local entries that the folder lacks are wanted as such, and not only for their removal.</summary>
    public bool IsDiff { get; init; }

    /// <exception cref="IOException">The local directory itself cannot be read.</exception>
    public async Task CompareAsync(RemoteNode top, NodeSource source, CancellationToken cancellationToken)
    {
        Add(new(parent: null, "", top, LocalFiles.Find(root)), cancellationToken);
        if (!IsSingleFile)
            state.DropUnvisited();
        List<FileJob> jobs = [];
        foreach (var entry in Entries)
        {
            if (entry is { Remote: { Kind: not NodeKind.Directory } remote, Local: { } local } && remote.LocalKind == local.Kind
                && (remote.Kind == NodeKind.Symlink || remote.Size == local.Size))
            {
                if (remote.Digest is null)
                    jobs.Add(new ComparisonJob(entry, GetFullPath(entry), reason => Block(entry, reason)));
                else
                    entry.HasSameContent = ReadDigest(entry, cancellationToken) == remote.Digest;
            }
        }

        await FileJob.RunAsync(jobs, source, NodeForm.Outline, cancellationToken);
    }

    public string GetFullPath(CopyEntry entry) => GetFullPath(entry.Path);

    public string GetFullPath(string path) => Path.Join(root, path);

    /// <summary>Returns the digest of a local file or link; null if it cannot be read.</summary>
    public UInt128? ReadDigest(CopyEntry entry, CancellationToken cancellationToken)
    {
        try
        {
            return entry.Digest ??= IsTrusted(entry.Record, entry.Local)
                ? entry.Record!.Digest
                : ContentDigest.Read(GetFullPath(entry), entry.Local!.Value.Kind, cancellationToken);
        }
        catch (Exception error) when (LocalFiles.ConcernsOneEntry(error))
        {
            if (!options.Forces)
                Block(entry, LocalFiles.Describe(error));
            return null;
        }
    }

    /// <summary>Tells the user why an entry is left alone.</summary>
    public void Block(CopyEntry entry, string reason)
    {
        if (!entry.IsBlocked)
            onProblem(entry.Path, reason);
        entry.IsBlocked = true;
    }

    /// <summary>Tells the user why a directory stays as it is, while the pull goes on below it.</summary>
    public void Report(CopyEntry entry, string reason) => onProblem(entry.Path, reason);

    /// <summary>Returns why an entry of the folder cannot be saved; null if it can.</summary>
    private static string? FindObstacle(string name, RemoteNode node) => node.Kind switch
    {
        _ when name is "" or "." or ".." || name.AsSpan().ContainsAny('/', '\0') => "no file can have this name",
        _ when LocalNames.HasRawBytes(name) || (OperatingSystem.IsWindows() && LocalNames.Fit(name, forWindows: true) != name) =>
            "a pull cannot use this name here, but \"get\" saves it",
        _ when LocalFiles.IsTemporary(name) => "the name is reserved for the temporary files of a pull",
        NodeKind.Unread => "no reachable peer has a sound copy of it",
        NodeKind.Other => "it is no file, directory or symbolic link in the folder",
        _ => null,
    };

    private bool IsTrusted(CopyRecord? record, FileStamp? local) => !options.ReadsAll && record is not null && record.Stamp == local;

    private void Add(CopyEntry entry, CancellationToken cancellationToken)
    {
        Entries.Add(entry);

        // The files of a directory that only the copy has are of use if they may be removed, or may serve for a directory that was renamed.
        var listsLocal = entry.IsLocalDirectory && (entry.IsRemoteDirectory
            || (!IsDiff && (entry.Remote is not null || options.Deletes || state.HasMarks || state.Records.ContainsKey(entry.Path))));
        if (!listsLocal && !entry.IsRemoteDirectory)
            return;
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var remote = (entry.IsRemoteDirectory ? entry.Remote!.ListEntries() : [])
                ?? throw new IOException("no reachable peer has a sound copy of the whole directory");
            Merge(entry, remote, listsLocal ? LocalFiles.List(GetFullPath(entry)) : [], cancellationToken);
        }
        catch (Exception error) when (entry.Parent is not null && LocalFiles.ConcernsOneEntry(error))
        {
            Block(entry, LocalFiles.Describe(error));
        }
    }

    /// <summary>Goes through the names of both sides in their order.</summary>
    private void Merge(
        CopyEntry directory, List<(string Name, RemoteNode Node)> remote, List<LocalEntry> local, CancellationToken cancellationToken)
    {
        remote.Sort(static (first, second) => string.CompareOrdinal(first.Name, second.Name));
        var records = directory.IsLocalDirectory ? state.Visit(directory.Path) : NoRecords;
        var nextRemote = 0;
        var nextLocal = 0;
        var recorded = records.ContainsKey(CopyState.OwnName) ? 1 : 0;
        while (nextRemote < remote.Count || nextLocal < local.Count)
        {
            var order = nextRemote == remote.Count ? 1
                : nextLocal == local.Count ? -1
                : string.CompareOrdinal(remote[nextRemote].Name, local[nextLocal].Name);
            var name = order <= 0 ? remote[nextRemote].Name : local[nextLocal].Name;
            var node = order <= 0 ? remote[nextRemote++].Node : null;
            var found = order >= 0 ? local[nextLocal++] : default(LocalEntry?);
            var isRepeated = false;
            for (; node is not null && nextRemote < remote.Count && remote[nextRemote].Name == name; nextRemote++)
                isRepeated = true;
            var record = found is null ? null : records.GetValueOrDefault(name);
            recorded += record is null ? 0 : 1;
            if (node is not null && !isRepeated && record?.Cid == node.Cid && IsTrusted(record, found?.Stamp))
                continue;
            var entry = new CopyEntry(directory, name, node, found is { Error: null } ? found.Value.Stamp : null) { Record = record };
            Examine(entry, isRepeated ? "the directory has several entries with this name" : found?.Error?.Text, cancellationToken);
        }

        if (recorded == records.Count)
            return;
        var names = local.Select(static entry => entry.Name).Append(CopyState.OwnName).ToHashSet();
        foreach (var gone in records.Keys.Where(name => !names.Contains(name)).ToList())
            state.IsChanged |= records.Remove(gone);
    }

    private void Examine(CopyEntry entry, string? error, CancellationToken cancellationToken)
    {
        if (entry is { Remote: null, Local.Kind: FileKind.Regular or FileKind.Symlink } && LocalFiles.IsTemporary(entry.Name))
        {
            Leftovers.Add(entry);
            return;
        }

        var isDirectory = entry.Remote is null ? entry.IsLocalDirectory : entry.IsRemoteDirectory;
        var isIgnored = entry.Remote is null && (IsSingleFile || (error is not null && !IsDiff && !options.Deletes));
        if (isIgnored || (options.Filter.Rules.Count > 0 && options.Filter.IsIgnored(entry.Path, isDirectory)))
        {
            entry.Parent!.HasRemainder = true;
        }
        else if (((entry.Remote is null ? null : FindObstacle(entry.Name, entry.Remote)) ?? error) is { } reason)
        {
            entry.Parent!.HasRemainder = true;
            Block(entry, reason);
        }
        else
        {
            Add(entry, cancellationToken);
        }
    }
}
