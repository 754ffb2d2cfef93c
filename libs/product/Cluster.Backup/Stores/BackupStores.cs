namespace Cluster.Backup;

/// <summary>Opens stores, and has the operations that all of them share.</summary>
public static class BackupStores
{
    /// <summary>Returns the store for a directory or for <c>s3://bucket/prefix</c>.</summary>
    /// <exception cref="BackupException">The location is neither.</exception>
    public static IBackupStore Open(string location) => location.Split("://", 2) switch
    {
        [{ Length: > 0 } path] => new DirectoryStore(path),
        ["s3", [not '/', ..] path] => S3Store.Open(path),
        _ => throw new BackupException($"\"{location}\" is not a location. Give a directory, or s3://BUCKET/PREFIX"),
    };

    /// <summary>
    /// Lists the files of one kind by name. Files that only lie in its folder are left out, so nothing ever deletes them.
    /// </summary>
    internal static async Task<List<StoredFile>> ListKindAsync(this IBackupStore store, FileKind kind, CancellationToken cancellationToken)
    {
        var files = new List<StoredFile>();
        await foreach (var file in store.ListAsync(FileNames.GetFolder(kind), cancellationToken))
        {
            if (FileNames.Classify(file.Name) == kind)
                files.Add(file);
        }

        files.Sort(static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        return files;
    }

    /// <exception cref="FormatException">The file is larger than the limit.</exception>
    internal static async Task<byte[]> ReadAllAsync(
        this IBackupStore store, StoredFile file, int limit, CancellationToken cancellationToken)
    {
        var buffer = file.Size <= limit ? new byte[file.Size] : throw new FormatException($"it has more than {limit} bytes");
        var length = await store.ReadAsync(file.Name, 0, buffer, cancellationToken);
        return length == buffer.Length ? buffer : buffer[..length];
    }
}
