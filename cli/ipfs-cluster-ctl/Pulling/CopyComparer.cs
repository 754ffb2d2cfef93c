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
/// <param name="tree">The stored directories.</param>
/// <param name="state">The records of earlier pulls.</param>
/// <param name="options">The options.</param>
/// <param name="onProblem">Receives each path that must be left alone, with the reason.</param>
internal sealed class CopyComparer(string root, RemoteTree tree, CopyState state, CopyOptions options, Action<string, string> onProblem)
{
    /// <summary>The number of entries that are in memory together, and whose comparisons share requests.</summary>
    private const int BatchEntries = 4096;

    /// <summary>The temporary files of pulls that were interrupted.</summary>
    public List<CopyEntry> Leftovers { get; } = [];

    /// <summary>The only entry of the stored directory, if that just stands for one file. Other local entries then do not matter.</summary>
    public RemoteLink? SingleFile { get; init; }

    public bool IsSingleFile => SingleFile is not null;

    /// <summary>Whether the local entries that the folder lacks are wanted as such, and not only for their removal.</summary>
    public bool IsDiff { get; init; }

    /// <summary>Passes on the entries that may differ and the directories above them, each directory after what is in it.</summary>
    /// <exception cref="IOException">The local directory itself cannot be read.</exception>
    public async Task CompareAsync(RemoteNode top, NodeSource source, Action<CopyEntry> onEntry, CancellationToken cancellationToken)
    {
        foreach (var batch in Walk(new(parent: null, "", top, LocalFiles.Find(root)), cancellationToken).Chunk(BatchEntries))
        {
            await CompareContentAsync(batch, source, cancellationToken);
            Array.ForEach(batch, onEntry);
        }

        if (!IsSingleFile)
            state.DropUnvisited();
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

    private Task CompareContentAsync(CopyEntry[] entries, NodeSource source, CancellationToken cancellationToken)
    {
        List<FileJob> jobs = [];
        foreach (var entry in entries)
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

        return FileJob.RunAsync(jobs, source, NodeForm.Outline, cancellationToken);
    }

    /// <summary>Keeps only the names of the open directories in memory.</summary>
    private IEnumerable<CopyEntry> Walk(CopyEntry top, CancellationToken cancellationToken)
    {
        var open = new Stack<(CopyEntry Directory, IEnumerator<CopyEntry> Children)>([(top, List(top).GetEnumerator())]);
        while (open.TryPeek(out var current))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var entry = current.Children.MoveNext() ? current.Children.Current : open.Pop().Directory;
            if (entry.IsDirectory && entry != current.Directory)
            {
                open.Push((entry, List(entry).GetEnumerator()));
            }
            else if (!IsSettled(entry))
            {
                entry.Parent?.HasWork = true;
                yield return entry;
            }
        }
    }

    /// <summary>Returns whether a directory and all below it are as a pull would leave them.</summary>
    private bool IsSettled(CopyEntry entry) =>
        entry is { IsLocalDirectory: true, IsRemoteDirectory: true, HasWork: false, HasSameAttributes: true }
        && state.FindDirectoryMode(entry.Path) == entry.Local!.Value.Mode;

    /// <summary>Returns the entries of a directory, except for the files that are known to be equal.</summary>
    private IEnumerable<CopyEntry> List(CopyEntry entry)
    {
        // The files of a directory that only the copy has are of use if they may be removed, or may serve for a directory that was renamed.
        var listsLocal = entry.IsLocalDirectory && (entry.IsRemoteDirectory
            || (!IsDiff && (entry.Remote is not null || options.Deletes || state.HasMarks || state.Knows(entry.Path))));
        if (!listsLocal && !entry.IsRemoteDirectory)
            return [];
        try
        {
            var remote = (!entry.IsRemoteDirectory ? [] : SingleFile is { } file ? [file] : tree.List(entry.Remote!))
                ?? throw new IOException("no reachable peer has a sound copy of the whole directory");
            return Merge(entry, remote, listsLocal ? LocalFiles.List(GetFullPath(entry)) : []);
        }
        catch (Exception error) when (entry.Parent is not null && LocalFiles.ConcernsOneEntry(error))
        {
            Block(entry, LocalFiles.Describe(error));
            return [];
        }
    }

    /// <summary>Goes through the names of both sides in their order.</summary>
    private IEnumerable<CopyEntry> Merge(CopyEntry directory, List<RemoteLink> remote, List<LocalEntry> local)
    {
        remote.Sort(static (first, second) => string.CompareOrdinal(first.Name, second.Name));
        var records = directory.IsLocalDirectory ? state.Visit(directory.Path) : [];
        var nextRemote = 0;
        var nextLocal = 0;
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
            var record = found is not null && records.Remove(name, out var recorded) ? recorded : null;
            if (node is not null && !isRepeated && record?.Cid == node.Cid && IsTrusted(record, found?.Stamp))
                continue;
            var entry = new CopyEntry(directory, name, node, found is { Error: null } ? found.Value.Stamp : null) { Record = record };
            if (Admit(entry, isRepeated ? "the directory has several entries with this name" : found?.Error?.Text))
                yield return entry;
        }

        foreach (var gone in records.Keys)
            state.SetRecord(directory.Path, gone, record: null);
    }

    /// <summary>Returns whether an entry takes part in the comparison.</summary>
    private bool Admit(CopyEntry entry, string? error)
    {
        if (entry is { Remote: null, Local.Kind: FileKind.Regular or FileKind.Symlink } && LocalFiles.IsTemporary(entry.Name))
        {
            Leftovers.Add(entry);
            entry.Parent!.HasWork = true;
            return false;
        }

        var isDirectory = entry.Remote is null ? entry.IsLocalDirectory : entry.IsRemoteDirectory;
        var isIgnored = entry.Remote is null && (IsSingleFile || (error is not null && !IsDiff && !options.Deletes));
        if (!isIgnored && !(options.Filter.Rules.Count > 0 && options.Filter.IsIgnored(entry.Path, isDirectory)))
        {
            if (((entry.Remote is null ? null : FindObstacle(entry.Name, entry.Remote)) ?? error) is not { } reason)
                return true;
            Block(entry, reason);
        }

        entry.Parent!.HasRemainder = true;
        return false;
    }
}
