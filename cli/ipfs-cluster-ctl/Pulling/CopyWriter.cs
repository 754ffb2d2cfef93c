using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;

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

    private readonly TwinIndex _twins = new(state.Store, plan.Codec);
    private readonly Dictionary<CopyEntry, uint> _unlockedModes = [];

    public Action OnProgress { get; init; } = static () => { };

    public async Task WriteAsync(NodeSource source, CancellationToken cancellationToken)
    {
        try
        {
            RemoveLeftovers();
            _twins.Search(plan.Files, state);
            var later = RemoveUnneeded(cancellationToken);

            // Without the root nothing can be pulled, so its failure ends the pull.
            if (plan.NewDirectories is [{ Parent: null } root, ..])
                CreateDirectory(root);
            ForEach(plan.NewDirectories.Where(static entry => entry.Parent is not null), CreateDirectory, cancellationToken);
            ForEach(plan.Adoptions, entry => Adopt(entry, cancellationToken), cancellationToken);

            // Twins come first, because a fetched file may replace one.
            var absent = _twins.IsEmpty ? plan.Files : UseTwins(cancellationToken);
            await FileJob.RunAsync(CreateJobs(absent, cancellationToken), source, NodeForm.Unspecified, cancellationToken);
            ForEach(plan.Links, CreateLink, cancellationToken);
            var unmoved = later.Where(entry => entry.IsDirectory || _twins.Find(entry.Record!.Cid)?.Removal is not null);
            ForEach(unmoved, Remove, cancellationToken);
        }
        finally
        {
            // An entry changes the date of its directory, and a directory may be read-only, so these come last and from the bottom up.
            foreach (var directory in plan.Directories.Where(static entry => entry.IsLocalDirectory))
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
    private void RemoveLeftovers()
    {
        if (comparer.Leftovers.Count == 0 || comparer.IsSingleFile)
            return;
        var unneeded = comparer.Leftovers.ToDictionary(static leftover => (leftover.Parent, leftover.Name));
        foreach (var file in plan.Files)
            unneeded.Remove((file.Parent, LocalFiles.GetTemporaryName(file.Name)));
        foreach (var leftover in unneeded.Values)
            Try(leftover, entry => File.Delete(BeginEdit(entry)));
    }

    /// <summary>
    /// Removes entries before others are written, which frees their space and their names. Returns those that must wait, because a renamed
    /// file can be moved instead of being fetched.
    /// </summary>
    private EntryList RemoveUnneeded(CancellationToken cancellationToken)
    {
        var later = plan.CreateList();
        HashSet<CopyEntry> waitingDirectories = [];
        ForEach(plan.Removals, RemoveOrHold, cancellationToken);
        return later;

        void RemoveOrHold(CopyEntry entry)
        {
            if (entry.IsDirectory ? waitingDirectories.Contains(entry) : !IsInTheWay(entry) && _twins.TryHold(entry))
            {
                later.Add(entry);
                waitingDirectories.Add(entry.Parent!);
            }
            else
            {
                Remove(entry);
            }
        }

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
        state.DropDirectory(entry.Path);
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

        if (LocalFiles.HasOtherLinks(path))
        {
            ReplaceWithCopy(entry, digest);
            return;
        }

        state.Mark(entry.Path, digest);
        var error = SetAttributes(entry, path);
        counts.Changed++;
        Record(entry, LocalFiles.Find(path), digest, error);
    }

    /// <summary>Gives an entry an inode of its own, so that its other hard links keep their mode and date.</summary>
    private void ReplaceWithCopy(CopyEntry entry, UInt128 digest)
    {
        if (entry.Remote!.Kind == NodeKind.Symlink)
        {
            CreateLink(entry);
            return;
        }

        var path = BeginEdit(entry);
        var temporary = GetTemporaryPath(entry);
        File.Delete(temporary);
        File.Copy(path, temporary);
        Place(entry, digest);
    }

    /// <summary>Returns the files that must still be fetched.</summary>
    private EntryList UseTwins(CancellationToken cancellationToken)
    {
        var absent = plan.CreateList();
        ForEach(plan.Files, UseTwin, cancellationToken);
        return absent;

        void UseTwin(CopyEntry entry)
        {
            if (!TryTwin(entry, cancellationToken))
                absent.Add(entry);
        }
    }

    /// <summary>Moves or copies a local file that has the wanted CID. Returns false if there is none that can be trusted.</summary>
    private bool TryTwin(CopyEntry entry, CancellationToken cancellationToken)
    {
        if (_twins.Find(entry.Remote!.Cid) is not { } twin)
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
            if (twin.Removal is { } removed && !(ChangesAttributes(entry, twin.Record.Stamp) && LocalFiles.HasOtherLinks(path)))
            {
                File.Move(BeginEdit(removed), temporary, overwrite: true);
                NoteRemoval(removed);
                _twins.Remove(entry.Remote.Cid);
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

        if (Place(entry, twin.Record.Digest) is { Cid.IsDefined: true } record && _twins.Find(record.Cid)?.Removal is null)
            _twins.Set(new(entry.Path, record, Removal: null));
        return true;
    }

    /// <summary>Makes each temporary file only when its turn has come.</summary>
    private IEnumerable<FileJob> CreateJobs(EntryList files, CancellationToken cancellationToken)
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

    /// <summary>A file without a stored mode keeps that of the one it replaces.</summary>
    private static uint? ChooseMode(CopyEntry entry) =>
        entry.Remote!.LocalMode ?? (entry.Local is { Kind: FileKind.Regular, Mode: var mode } ? mode & 0b111_111_111 : null);

    private static bool ChangesAttributes(CopyEntry entry, FileStamp file) =>
        (ChooseMode(entry) ?? file.Mode) != file.Mode || !entry.Remote!.HasDate(file);

    /// <summary>Returns the reason if the file system refuses.</summary>
    private static string? SetAttributes(CopyEntry entry, string path)
    {
        try
        {
            LocalFiles.SetDate(path, entry.Remote!.Modified);
            if (entry.Remote.Kind == NodeKind.File)
                LocalFiles.SetMode(path, ChooseMode(entry));
            return null;
        }
        catch (Exception error) when (LocalFiles.ConcernsOneEntry(error))
        {
            return $"it has its content, but not its mode and date: {LocalFiles.Describe(error)}";
        }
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
