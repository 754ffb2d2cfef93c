namespace Cluster.Backup;

/// <summary>Opens stores, and has the operations that all of them share.</summary>
public static class BackupStores
{
    /// <summary>The code ENOSPC, which .NET reports as the HResult of an <see cref="IOException"/>.</summary>
    internal const int NoSpace = 28;

    /// <summary>Returns the store for a directory or for <c>s3://bucket/prefix</c>. It may warn from any thread.</summary>
    /// <exception cref="BackupException">The location is neither.</exception>
    public static IBackupStore Open(string location, TimeProvider timeProvider, Action<string> warn) => location.Split("://", 2) switch
    {
        [{ Length: > 0 } path] => new DirectoryStore(path),
        ["s3", [not '/', ..] path] =>
            S3Store.Open(path, new AwsSettings(ReadVariable, warn), new StoreRetry(timeProvider, warn)),
        _ => throw new BackupException($"\"{location}\" is not a location. Give a directory, or s3://BUCKET/PREFIX"),
    };

    /// <summary>Returns whether an error says that a disk or a quota is full, on Linux, macOS or Windows.</summary>
    public static bool IsFull(IOException error) =>
        (uint)error.HResult is NoSpace or 0x80070027 or 0x80070070 || error.HResult == (OperatingSystem.IsMacOS() ? 69 : 122);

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

    /// <summary>A service may run without <c>HOME</c>, and the AWS tools still find the profiles of its user.</summary>
    private static string? ReadVariable(string name) =>
        name == "HOME" ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) : Environment.GetEnvironmentVariable(name);
}
