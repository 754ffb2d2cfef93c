using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>
/// Carries out a <see cref="PullPlan"/>. It writes only into directories that the comparison has found as such or that it has created, and
/// looks at each path again just before it changes it. So it follows no link, even where the file system takes two names for one, and it
/// keeps a file that is edited meanwhile. An entry that fails does not stop the others. For one use.
/// </summary>
internal sealed class CopyWriter(CopyComparer comparer, PullPlan plan, CopyState state, CopyOptions options, PullCounts counts)
{
    private const uint OwnerMayEdit = 0b011_000_000;
    private const string ChangedMeanwhile = "it has changed during the pull, or this file system takes another name for the same";

    /// <summary>For each wanted CID, a local file that has it.</summary>
    private readonly Dictionary<Cid, (string Path, CopyRecord Record)> _twins = [];

    /// <summary>The removals that wait, by their paths, because a renamed file can be moved instead of being fetched.</summary>
    private readonly Dictionary<string, CopyEntry> _movable = [];
    private readonly Dictionary<CopyEntry, uint> _unlockedModes = [];

    public Action OnProgress { get; init; } = static () => { };

    public async Task WriteAsync(NodeSource source, CancellationToken cancellationToken)
    {
        var files = plan.Writes.FindAll(static entry => entry.Remote!.Kind == NodeKind.File);
        try
        {
            RemoveLeftovers(files);
            FindTwins(files);
            var later = RemoveUnneeded(cancellationToken);

            // Without the root nothing can be pulled, so its failure ends the pull.
            if (plan.Writes is [{ Parent: null } root, ..])
                CreateDirectory(root);
            var directories = plan.Writes.Where(static entry => entry is { IsRemoteDirectory: true, Parent: not null });
            ForEach(directories, CreateDirectory, cancellationToken);
            ForEach(plan.Adoptions, entry => Adopt(entry, cancellationToken), cancellationToken);

            // Twins come first, because a fetched file may replace one.
            List<CopyEntry> absent = [];
            ForEach(files, entry => absent.AddRange(TryTwin(entry, cancellationToken) ? [] : [entry]), cancellationToken);
            await FileJob.RunAsync(CreateJobs(absent, cancellationToken), source, NodeForm.Unspecified, cancellationToken);
            ForEach(plan.Writes.Where(static entry => entry.Remote!.Kind == NodeKind.Symlink), CreateLink, cancellationToken);
            ForEach(later.Where(static entry => entry.Local is not null), Remove, cancellationToken);
        }
        finally
        {
            // An entry changes the date of its directory, and a directory may be read-only, so these come last and from the bottom up.
            foreach (var directory in Enumerable.Reverse(comparer.Entries).Where(static entry => entry.IsLocalDirectory))
                Try(directory, CompleteDirectory);
        }
    }

    private void ForEach(IEnumerable<CopyEntry> entries, Action<CopyEntry> step, CancellationToken cancellationToken)
    {
        foreach (var entry in entries)
        {
            cancellationToken.ThrowIfCancellationRequested();
            entry.IsBlocked |= entry.Parent is { IsBlocked: true };
            if (!entry.IsBlocked)
                Try(entry, step);
        }
    }

    private void Try(CopyEntry entry, Action<CopyEntry> step)
    {
        try
        {
            step(entry);
        }
        catch (Exception error) when (LocalFiles.ConcernsOneEntry(error))
        {
            comparer.Block(entry, LocalFiles.Describe(error));
        }
    }

    private string GetTemporaryPath(CopyEntry entry) =>
        Path.Join(comparer.GetFullPath(entry.Parent!), LocalFiles.GetTemporaryName(entry.Name));

    /// <summary>Keeps the temporary files that will be continued.</summary>
    private void RemoveLeftovers(List<CopyEntry> files)
    {
        if (comparer.Leftovers.Count == 0 || comparer.IsSingleFile)
            return;
        var needed = files.Select(GetTemporaryPath).ToHashSet();
        foreach (var leftover in comparer.Leftovers)
        {
            if (!needed.Contains(Path.Join(comparer.GetFullPath(leftover.Parent!), leftover.Name)))
                Try(leftover, entry => File.Delete(BeginEdit(entry)));
        }
    }

    private void FindTwins(List<CopyEntry> files)
    {
        var wanted = files.Select(static entry => entry.Remote!.Cid).ToHashSet();
        foreach (var (directory, records) in wanted.Count > 0 ? state.Records : [])
        {
            foreach (var (name, record) in records)
            {
                if (wanted.Contains(record.Cid))
                    _twins[record.Cid] = (directory.Length == 0 ? name : $"{directory}/{name}", record);
            }
        }
    }

    /// <summary>Removes entries before others are written, which frees their space and their names. Returns those that must wait.</summary>
    private List<CopyEntry> RemoveUnneeded(CancellationToken cancellationToken)
    {
        HashSet<CopyEntry> waiting = [];
        foreach (var entry in plan.Removals)
        {
            var isTwin = entry.Record is { } record && _twins.GetValueOrDefault(record.Cid).Path == entry.Path && !IsInTheWay(entry);
            if (isTwin)
                _movable[entry.Path] = entry;
            if (isTwin || waiting.Contains(entry))
                waiting.UnionWith([entry, entry.Parent!]);
        }

        ForEach(plan.Removals.Where(entry => !waiting.Contains(entry)), Remove, cancellationToken);
        return plan.Removals.FindAll(waiting.Contains);

        static bool IsInTheWay(CopyEntry entry) =>
            entry.Remote is not null || (!entry.Parent!.IsRemoteDirectory && IsInTheWay(entry.Parent));
    }

    /// <summary>Makes the directory of an entry writable, and returns the path of the entry.</summary>
    private string BeginEdit(CopyEntry entry)
    {
        if (entry.Parent is { IsEdited: false, Local.Mode: var mode } directory)
        {
            if (!OperatingSystem.IsWindows() && (mode & OwnerMayEdit) != OwnerMayEdit)
            {
                if (!directory.KeepsMode)
                    state.MarkDirectory(directory.Path);
                File.SetUnixFileMode(comparer.GetFullPath(directory), (UnixFileMode)(mode | OwnerMayEdit));
                _unlockedModes[directory] = mode;
            }

            directory.IsEdited = true;
        }

        return comparer.GetFullPath(entry);
    }

    private void ThrowIfChanged(CopyEntry entry)
    {
        var found = LocalFiles.Find(comparer.GetFullPath(entry));
        if (entry.IsLocalDirectory ? found?.Kind != FileKind.Folder : !LocalFiles.IsSameFile(found, entry.Local))
            throw new IOException(ChangedMeanwhile);
    }

    private void Remove(CopyEntry entry)
    {
        var path = BeginEdit(entry);
        ThrowIfChanged(entry);
        if (entry.IsLocalDirectory)
            Directory.Delete(path);
        else
            File.Delete(path);
        NoteRemoval(entry);
    }

    private void NoteRemoval(CopyEntry entry)
    {
        counts.Removed += entry.IsLocalDirectory ? 0 : 1;
        entry.Local = null;
        state.Records.Remove(entry.Path);
        state.SetRecord(entry, null);
    }

    /// <summary>A directory that will get a stored mode is private until then.</summary>
    private void CreateDirectory(CopyEntry entry)
    {
        var path = BeginEdit(entry);
        if (entry.Local is not null || LocalFiles.Find(path) is not null)
            throw new IOException(ChangedMeanwhile);
        state.MarkDirectory(entry.Path);
        if (entry.Remote!.LocalMode is null)
            Directory.CreateDirectory(path);
        else
            Platform.PrivateFolder.Create(path);
        entry.Local = LocalFiles.Find(path) is { Kind: FileKind.Folder } created ? created : throw new IOException(ChangedMeanwhile);
        state.RecordDirectory(entry.Path, entry.Local.Value);
    }

    private void CompleteDirectory(CopyEntry entry)
    {
        var path = comparer.GetFullPath(entry);
        var stored = entry is { IsRemoteDirectory: true, IsBlocked: false } ? entry.Remote : null;
        var isUnlocked = _unlockedModes.TryGetValue(entry, out var earlierMode);
        if (stored is not null && (entry.IsEdited || !stored.HasDate(entry.Local!.Value)))
            LocalFiles.SetDate(path, stored.Modified);
        var storedMode = entry.KeepsMode ? null : stored?.LocalMode;
        var stamp = entry.Local!.Value;
        if (isUnlocked || (storedMode is not null && !stored!.HasMode(stamp)))
        {
            if (storedMode is not null)
                state.MarkDirectory(entry.Path);
            LocalFiles.SetMode(path, storedMode ?? earlierMode);
            stamp = LocalFiles.Find(path) ?? stamp;
        }

        if (storedMode is not null || (stored is not null && state.FindDirectoryMode(entry.Path) is null))
            state.RecordDirectory(entry.Path, stamp);
    }

    private void Adopt(CopyEntry entry, CancellationToken cancellationToken)
    {
        if (comparer.ReadDigest(entry, cancellationToken) is not { } digest)
            return;
        ThrowIfChanged(entry);
        var path = comparer.GetFullPath(entry);
        if (entry.HasSameAttributes)
        {
            state.SetRecord(entry, new(entry.Remote!.Cid, entry.Local!.Value, digest));
            return;
        }

        state.Mark(entry.Path, digest);
        var error = SetAttributes(entry, path);
        counts.Changed++;
        Record(entry, LocalFiles.Find(path), digest, error);
    }

    /// <summary>Moves or copies a local file that has the wanted CID. Returns false if there is none that can be trusted.</summary>
    private bool TryTwin(CopyEntry entry, CancellationToken cancellationToken)
    {
        if (!_twins.TryGetValue(entry.Remote!.Cid, out var twin))
            return false;
        var path = comparer.GetFullPath(twin.Path);
        var temporary = GetTemporaryPath(entry);
        try
        {
            if (LocalFiles.Find(path) != twin.Record.Stamp
                || (options.ReadsAll && ContentDigest.Read(path, FileKind.Regular, cancellationToken) != twin.Record.Digest))
            {
                return false;
            }

            BeginEdit(entry);
            File.Delete(temporary);
            if (_movable.Remove(twin.Path, out var removed))
            {
                File.Move(BeginEdit(removed), temporary, overwrite: true);
                NoteRemoval(removed);
            }
            else
            {
                File.Copy(path, temporary);
            }
        }
        catch (Exception error) when (LocalFiles.ConcernsOneEntry(error))
        {
            // The file is fetched instead, and that reports an error which lasts.
            return false;
        }

        if (Place(entry, twin.Record.Digest) is { } record)
            _twins[entry.Remote.Cid] = (entry.Path, record);
        return true;
    }

    /// <summary>Makes each temporary file only when its turn has come.</summary>
    private IEnumerable<FileJob> CreateJobs(List<CopyEntry> files, CancellationToken cancellationToken)
    {
        foreach (var entry in files)
        {
            FetchJob? job = null;
            Try(entry, _ => job = CreateJob(entry, cancellationToken));
            if (job is not null)
                yield return job;
        }
    }

    private FetchJob CreateJob(CopyEntry entry, CancellationToken cancellationToken)
    {
        var path = BeginEdit(entry);
        var temporary = GetTemporaryPath(entry);
        var hasOlder = entry.Local is { Kind: FileKind.Regular };
        var isResumed = LocalFiles.OpenTemporary(temporary, isPrivate: hasOlder || entry.Remote!.LocalMode is not null);
        return new(entry.Remote!, temporary, isResumed, hasOlder ? path : null)
        {
            OnProgress = OnProgress,
            OnFinish = digest => Place(entry, digest ?? ContentDigest.Read(temporary, FileKind.Regular, cancellationToken)),
            OnFailure = reason =>
            {
                comparer.Block(entry, reason);

                // The blocks of a large file may have taken hours, and the next pull uses them.
                if (entry.Remote!.Digest is not null)
                    Try(entry, _ => File.Delete(temporary));
            },
        };
    }

    private void CreateLink(CopyEntry entry)
    {
        BeginEdit(entry);
        var temporary = GetTemporaryPath(entry);
        File.Delete(temporary);
        LocalFiles.CreateLink(temporary, entry.Remote!.LinkTarget);
        Place(entry, entry.Remote.Digest!.Value);
    }

    /// <summary>Gives the complete temporary file of an entry its attributes and its name.</summary>
    private CopyRecord? Place(CopyEntry entry, UInt128 digest)
    {
        var temporary = GetTemporaryPath(entry);
        var path = comparer.GetFullPath(entry);

        // After a power cut, the name must not have lost the old bytes without having the new ones.
        if (entry is { Local: not null, Remote.Kind: NodeKind.File })
            LocalFiles.Sync(temporary);
        var error = SetAttributes(entry, temporary);
        var written = LocalFiles.Find(temporary);
        state.Mark(entry.Path, digest);
        try
        {
            ThrowIfChanged(entry);
            LocalFiles.Rename(temporary, path);
        }
        catch (IOException)
        {
            File.Delete(temporary);
            throw;
        }

        counts.New += entry.Local is null ? 1 : 0;
        counts.Changed += entry.Local is null ? 0 : 1;
        OnProgress();

        // If the file has been edited in this instant, it must not get a stamp that vouches for it.
        var placed = LocalFiles.Find(path);
        return Record(entry, LocalFiles.IsSameFile(placed, written) ? placed : written, digest, error);
    }

    /// <summary>Returns the reason if the file system refuses. A file without a stored mode keeps that of the one it replaces.</summary>
    private static string? SetAttributes(CopyEntry entry, string path)
    {
        try
        {
            LocalFiles.SetDate(path, entry.Remote!.Modified);
            if (entry.Remote.Kind == NodeKind.File)
                LocalFiles.SetMode(path, entry.Remote.LocalMode ?? GetInheritedMode(entry.Local));
            return null;
        }
        catch (Exception error) when (LocalFiles.ConcernsOneEntry(error))
        {
            return $"it has its content, but not its mode and date: {LocalFiles.Describe(error)}";
        }

        static uint? GetInheritedMode(FileStamp? older) =>
            older is { Kind: FileKind.Regular, Mode: var mode } ? mode & 0b111_111_111 : null;
    }

    private CopyRecord? Record(CopyEntry entry, FileStamp? stamp, UInt128 digest, string? attributeError)
    {
        var record = stamp is null ? null : new CopyRecord(attributeError is null ? entry.Remote!.Cid : default, stamp.Value, digest);
        state.SetRecord(entry, record);
        if (attributeError is not null)
            comparer.Block(entry, attributeError);
        return record;
    }
}
