namespace DurableFiles;

/// <summary>The options of <see cref="AtomicFile"/>. The defaults suit a secret that must survive a power cut.</summary>
public sealed record AtomicFileOptions
{
    /// <summary>Whether all users may read the file. Otherwise only its owner may. Windows takes the rights from the directory.</summary>
    public bool IsPublic { get; init; }

    /// <summary>Whether the write waits for the disk. If it does not, a power cut may leave the old content or an empty file.</summary>
    public bool Syncs { get; init; } = true;

    /// <summary>
    /// The temporary file, which must be on the same file system. By default it is the path with <c>.new</c> appended, so that the next
    /// write reuses what a crash has left. Writers that may run at the same time each need their own.
    /// </summary>
    public string? TemporaryPath { get; init; }
}
