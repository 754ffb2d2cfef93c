namespace Cluster.Backup;

/// <summary>A file could not be written to the local cache directory.</summary>
public sealed class CacheException(string folder, Exception cause) : IOException(null, cause)
{
    public bool IsFull => InnerException is IOException error && BackupStores.IsFull(error);

    public override string Message => IsFull
        ? $"the disk of the cache {folder} is full. Name a directory on another one with --cache"
        : $"cannot write to the cache: {InnerException!.Message.TrimEnd('.')}. Name another directory with --cache";
}
