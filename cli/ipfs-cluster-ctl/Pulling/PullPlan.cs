using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Pulling;

/// <summary>The steps of a pull. The rules for what it may replace or remove are here, and nothing is changed yet.</summary>
internal sealed class PullPlan
{
    private readonly CopyComparer _comparer;
    private readonly CopyState _state;
    private readonly CopyOptions _options;

    public PullPlan(CopyComparer comparer, CopyState state, CopyOptions options)
    {
        _comparer = comparer;
        _state = state;
        _options = options;
        Removals = CreateList();
        Files = CreateList();
        Links = CreateList();
        Adoptions = CreateList();
    }

    public EntryCodec Codec { get; } = new();

    /// <summary>The directories of either side that differ or have a step below them, each after those in it.</summary>
    public List<CopyEntry> Directories { get; } = [];

    /// <summary>The directories to make, each before those in it.</summary>
    public List<CopyEntry> NewDirectories { get; } = [];

    /// <summary>The local entries to remove, each directory after what is in it. A file that replaces a file needs no removal.</summary>
    public EntryList Removals { get; }

    /// <summary>The files to write.</summary>
    public EntryList Files { get; }

    /// <summary>The symbolic links to make.</summary>
    public EntryList Links { get; }

    /// <summary>The files and links that have the right content, and may lack their modes, dates or records.</summary>
    public EntryList Adoptions { get; }

    /// <summary>The number of files that a pull has written and the folder no longer has, which stay without <c>--delete</c>.</summary>
    public int SurplusCount { get; private set; }

    public EntryList CreateList() => new(_state.Store, Codec);

    /// <summary>Decides on an entry. A directory must come after what is in it.</summary>
    public void Add(CopyEntry entry, CancellationToken cancellationToken)
    {
        if (_state.HasMarks)
            RecoverRecord(entry, cancellationToken);
        DecideOnMode(entry);
        if (entry is { Parent: { } parent, Local: not null } && !DecideOnLocal(entry, cancellationToken))
            parent.HasRemainder = true;
        if (entry.IsDirectory)
            Directories.Add(entry);
        if (entry is { IsBlocked: false, Remote.Kind: not NodeKind.Directory and var kind })
            (entry.HasSameContent ? Adoptions : kind == NodeKind.File ? Files : Links).Add(entry);
    }

    /// <summary>Ends the plan, and takes back the steps below the directories that are left alone.</summary>
    public void Complete()
    {
        foreach (var entry in Enumerable.Reverse(Directories))
        {
            entry.IsBlocked |= entry.Parent is { IsBlocked: true };
            if (entry is { IsBlocked: false, IsRemoteDirectory: true, IsLocalDirectory: false })
                NewDirectories.Add(entry);
        }
    }

    /// <summary>Gives a record to a file or a directory that a pull has written before it was killed.</summary>
    private void RecoverRecord(CopyEntry entry, CancellationToken cancellationToken)
    {
        if (entry.Local is { Kind: FileKind.Folder } directory && _state.IsDirectoryMarked(entry.Path))
            _state.RecordDirectory(entry.Path, directory);
        if (entry is not { Local: { Kind: FileKind.Regular or FileKind.Symlink } stamp } || entry.Record?.Stamp == stamp
            || _comparer.ReadDigest(entry, cancellationToken) is not { } digest || !_state.IsMarked(entry.Path, digest))
        {
            return;
        }

        entry.Record = new(Cid: default, stamp, digest);
        _state.SetRecord(entry, entry.Record);
    }

    /// <summary>Keeps a local mode where only the mode would be replaced. A directory without a record gets the stored one.</summary>
    private void DecideOnMode(CopyEntry entry)
    {
        const string Text = "its mode was changed here, so it is kept. --force replaces it";
        if (_options.Forces || entry is not { IsBlocked: false, Remote: { } remote, Local: { } local } || remote.HasMode(local))
            return;
        if (entry.HasSameContent && entry.Record?.Stamp.Mode != local.Mode)
        {
            _comparer.Block(entry, entry.Record is null ? "it has another mode here, so it is kept. --force replaces it" : Text);
        }
        else if (entry.IsLocalDirectory && entry.IsRemoteDirectory && _state.FindDirectoryMode(entry.Path) is { } mode
            && mode != local.Mode)
        {
            entry.KeepsMode = true;
            _comparer.Report(entry, Text);
        }
    }

    /// <summary>Returns whether a local entry goes away.</summary>
    private bool DecideOnLocal(CopyEntry entry, CancellationToken cancellationToken)
    {
        if (entry.IsBlocked || entry.HasSameContent || (entry.IsLocalDirectory && entry.IsRemoteDirectory))
            return false;
        if (entry.Remote is null && !_options.Deletes)
        {
            SurplusCount += entry.Record is null ? 0 : 1;
            return false;
        }

        if (entry is { IsLocalDirectory: true, HasRemainder: true })
        {
            const string Text = "it is a file in the folder, and a directory here that is not empty";
            if (entry.Remote is not null)
                _comparer.Block(entry, _options.Deletes ? Text : $"{Text}. --delete removes what a pull has put into it");
            return false;
        }

        if (!_options.Forces && !WasPulled(entry, cancellationToken))
        {
            if (entry is { IsLocalDirectory: true, Remote: null })
                _comparer.Report(entry, DescribeLocalChange(entry));
            else
                _comparer.Block(entry, DescribeLocalChange(entry));
            return false;
        }

        if (entry.Remote is null || entry.IsLocalDirectory || entry.IsRemoteDirectory)
            Removals.Add(entry);
        return true;
    }

    private string DescribeLocalChange(CopyEntry entry)
    {
        var isKnown = entry.IsLocalDirectory ? _state.FindDirectoryMode(entry.Path) is not null : entry.Record is not null;
        return (isKnown ? "it was changed here" : "no pull is known to have written it")
            + $", so it is kept. --force {(entry.Remote is null ? "removes" : "replaces")} it";
    }

    /// <summary>Returns whether a local entry has the content that a pull has given it, and no local mode that would be lost.</summary>
    private bool WasPulled(CopyEntry entry, CancellationToken cancellationToken) => entry.Local switch
    {
        { Kind: FileKind.Folder } local => _state.FindDirectoryMode(entry.Path) == local.Mode,
        { Kind: FileKind.Regular or FileKind.Symlink } local => entry.Record is { } record
            && (record.Stamp.Mode == local.Mode || (entry.Remote is { Kind: NodeKind.File } remote && remote.HasMode(local)))
            && _comparer.ReadDigest(entry, cancellationToken) == record.Digest,
        _ => false,
    };
}
