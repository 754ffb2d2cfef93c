using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The ways in which a version is made. The numbers are stored, and are those of the public API.</summary>
public enum FolderVersionKind
{
    /// <summary>A kind of a later release.</summary>
    Unknown,

    /// <summary>The pin that had the name when the history began.</summary>
    First,
    Change,
    Add,
    Update,
    Rollback,
    Merge,
}

/// <summary>The record of one version of a folder. It only orders the version, whose content an ordinary pin or request keeps.</summary>
/// <param name="Folder">Its folder.</param>
/// <param name="Id">Identifies it within the folder. It consists of letters, so that it is never taken for a number.</param>
/// <param name="Cid">Its root.</param>
/// <param name="Kind">The way in which it was made.</param>
public sealed record FolderVersion(FolderKey Folder, string Id, Cid Cid, FolderVersionKind Kind)
{
    /// <summary>One more than the highest number of its parents.</summary>
    public long Number { get; init; } = 1;

    /// <summary>The IDs of the versions that it follows.</summary>
    public IReadOnlyList<string> Parents { get; init; } = [];

    /// <summary>The paths that it has changed. A directory stands for all that is in it, and an empty path for the whole folder.</summary>
    public IReadOnlyList<string> Paths { get; init; } = [""];

    /// <summary>The directories in which it has also changed an entry whose name a purge has erased.</summary>
    public IReadOnlyList<string> PurgedDirectories { get; init; } = [];

    /// <summary>Its paths for a reader who knows nothing of purges. The directory of a purged entry then stands for that entry.</summary>
    public IEnumerable<string> CoveringPaths => PurgedDirectories.Count == 0 ? Paths : Paths.Union(PurgedDirectories);

    /// <summary>The keys of the requests with an ID that have made it, by which their repetitions are recognized.</summary>
    public IReadOnlyList<string> Requests { get; init; } = [];

    /// <summary>The text by which the client that has pushed it recognizes its versions; empty if no push has made it.</summary>
    public string PushSource { get; init; } = string.Empty;

    public string Author { get; init; } = string.Empty;

    public DateTimeOffset Created { get; init; }

    /// <summary>The Unix time at which a restore has last brought its pin back; 0 if none has.</summary>
    public long RestoredSeconds { get; init; }

    public string Message { get; init; } = string.Empty;

    /// <summary>Whether it has ended. It then no longer protects its CID, which another version may have pinned again.</summary>
    public bool IsDropped { get; init; }

    /// <summary>Whether it is marked as kept, so that no limit ends it.</summary>
    public bool IsKept { get; init; }

    /// <summary>The bytes of the blocks that it has brought beyond those of its base; null if they were not counted.</summary>
    public long? AddedBytes { get; init; }

    public Cid RecordCid => FolderRecordCodec.GetVersionCid(Folder, Id);

    /// <summary>Returns this version as the successor of others.</summary>
    public FolderVersion After(IReadOnlyList<FolderVersion> parents) => this with
    {
        Number = parents.Select(static parent => parent.Number).DefaultIfEmpty().Max() + 1,
        Parents = [.. parents.Select(static parent => parent.Id)],
    };
}
