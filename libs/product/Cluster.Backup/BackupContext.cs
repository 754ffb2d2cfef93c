using Ipld;

namespace Cluster.Backup;

/// <summary>The dependencies of every operation on a backup location. The callbacks are never called concurrently.</summary>
/// <param name="Store">The location.</param>
/// <param name="CacheDirectory">A local directory for temporary files, and for copies of the files that each run reads.</param>
/// <param name="Clock">The source of time.</param>
public sealed record BackupContext(IBackupStore Store, string CacheDirectory, TimeProvider Clock)
{
    /// <summary>Receives findings that do not stop the operation, such as a damaged file.</summary>
    public Action<string> Warn { get; init; } = static _ => { };

    /// <summary>Receives each pin that was not saved, verified or restored.</summary>
    public Action<PinProblem> ReportProblem { get; init; } = static _ => { };

    /// <summary>Receives a root, and the path of each entry below it that could not be restored. The path begins with a slash.</summary>
    public Action<Cid, string> ReportLostFile { get; init; } = static (_, _) => { };

    public Action<BackupProgress> ReportProgress { get; init; } = static _ => { };

    /// <summary>The size at which a pack is closed.</summary>
    internal int PackSize { get; init; } = PackFormat.MaxSize;

    /// <summary>The number of rows at which an index file is closed, and the new rows leave the memory.</summary>
    internal int IndexRows { get; init; } = 1 << 17;
}

/// <summary>The progress of an operation. A total of 0 is unknown.</summary>
public readonly record struct BackupProgress(BackupStage Stage, double Done, long Total = 0, long Bytes = 0);

public enum BackupStage
{
    /// <summary>Counts index files.</summary>
    ReadingIndex,

    /// <summary>Counts the pins that the cluster has sent.</summary>
    ReadingPinset,

    /// <summary>Counts pins, and the bytes that were transferred. A pin that is partly transferred counts as a fraction.</summary>
    WalkingPins,

    /// <summary>Counts packs that were hashed or rewritten.</summary>
    ReadingPacks,
}

/// <summary>A pin whose content was not saved, verified or restored.</summary>
public sealed record PinProblem(Cid Cid, ProblemKind Kind, string Reason);

public enum ProblemKind
{
    /// <summary>The content is missing. Only this kind is a failure.</summary>
    Failed,

    /// <summary>The cluster never had a copy of the content.</summary>
    Pending,

    /// <summary>The pin was removed or has expired while the backup ran.</summary>
    Removed,

    /// <summary>A restore has left the pin out on purpose.</summary>
    Skipped,
}

/// <summary>An operation cannot go on. The message says why, and what to do.</summary>
public sealed class BackupException(string message, Exception? cause = null) : Exception(message, cause);
