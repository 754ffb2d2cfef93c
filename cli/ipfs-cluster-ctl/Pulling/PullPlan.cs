using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Pulling;

/// <summary>The steps of a pull. The rules for what it may replace or remove are here, and nothing is changed yet.</summary>
internal sealed class PullPlan
{
    private readonly CopyComparer _comparer;
    private readonly CopyState _state;
    private readonly CopyOptions _options;

    private PullPlan(CopyComparer comparer, CopyState state, CopyOptions options)
    {
        _comparer = comparer;
        _state = state;
        _options = options;
    }

    /// <summary>The local entries to remove, each directory after what is in it. A file that replaces a file needs no removal.</summary>
    public List<CopyEntry> Removals { get; } = [];

    /// <summary>The directories, files and links to make, each directory before what is in it.</summary>
    public List<CopyEntry> Writes { get; } = [];

    /// <summary>The files and links that have the right content, and may lack their modes, dates or records.</summary>
    public List<CopyEntry> Adoptions { get; } = [];

    /// <summary>The number of files that a pull has written and the folder no longer has, which stay without <c>--delete</c>.</summary>
    public int SurplusCount { get; private set; }

    public static PullPlan Create(CopyComparer comparer, CopyState state, CopyOptions options, CancellationToken cancellationToken)
    {
        var plan = new PullPlan(comparer, state, options);
        foreach (var entry in Enumerable.Reverse(comparer.Entries))
        {
            if (state.HasMarks)
                plan.RecoverRecord(entry, cancellationToken);
            if (entry is { Parent: { } parent, Local: not null } && !plan.DecideOnLocal(entry, cancellationToken))
                parent.HasRemainder = true;
        }

        foreach (var entry in comparer.Entries)
        {
            entry.IsBlocked |= entry.Parent is { IsBlocked: true };
            if (entry is { IsBlocked: false, Remote: not null } && !(entry.IsRemoteDirectory && entry.IsLocalDirectory))
                (entry.HasSameContent ? plan.Adoptions : plan.Writes).Add(entry);
        }

        plan.Removals.RemoveAll(static entry => entry.IsBlocked);
        return plan;
    }

    /// <summary>Gives a record to a file that a pull has written before it was killed.</summary>
    private void RecoverRecord(CopyEntry entry, CancellationToken cancellationToken)
    {
        if (entry is not { Local: { Kind: FileKind.Regular or FileKind.Symlink } stamp } || entry.Record?.Stamp == stamp
            || _comparer.ReadDigest(entry, cancellationToken) is not { } digest || !_state.IsMarked(entry.Path, digest))
        {
            return;
        }

        entry.Record = new(Cid: default, stamp, digest);
        _state.SetRecord(entry, entry.Record);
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

        if (!entry.IsLocalDirectory && !_options.Forces && !WasPulled(entry, cancellationToken))
        {
            _comparer.Block(entry, DescribeLocalChange(entry));
            return false;
        }

        if (entry.Remote is null || entry.IsLocalDirectory || entry.IsRemoteDirectory)
            Removals.Add(entry);
        return true;
    }

    private static string DescribeLocalChange(CopyEntry entry) =>
        (entry.Record is null ? "no pull is known to have written it" : "it was changed here")
        + $", so it is kept. --force {(entry.Remote is null ? "removes" : "replaces")} it";

    /// <summary>Returns whether a local file has the content that a pull has given it.</summary>
    private bool WasPulled(CopyEntry entry, CancellationToken cancellationToken) =>
        entry.Local is { Kind: FileKind.Regular or FileKind.Symlink } && entry.Record is { } record
        && _comparer.ReadDigest(entry, cancellationToken) == record.Digest;
}
