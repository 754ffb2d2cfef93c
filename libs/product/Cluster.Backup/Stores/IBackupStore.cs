namespace Cluster.Backup;

/// <summary>A file in a store. Its name is relative to the location, and has slashes.</summary>
public sealed record StoredFile(string Name, long Size, DateTimeOffset Modified)
{
    /// <summary>Whether it is in a storage class whose files may have to be thawed before they can be read.</summary>
    public bool MayBeArchived { get; init; }
}

/// <summary>A file cannot be read until it is thawed.</summary>
public sealed class ArchivedFileException(string path, Exception? cause = null) : IOException($"{path} is archived. {Advice}", cause)
{
    public const string Advice = "Have the provider restore the archived objects, and exempt the location from the bucket's life cycle";
}

/// <summary>A location has no room for a file.</summary>
public sealed class StoreFullException(string location, Exception cause)
    : IOException($"{location} is full. Free some space there, for example with \"backup prune\"", cause);

/// <summary>A place that keeps the files of backups. Its methods throw an <see cref="IOException"/> when they fail.</summary>
public interface IBackupStore : IDisposable
{
    /// <summary>The path or URL, for messages.</summary>
    string Location { get; }

    /// <summary>Whether reads are so costly that it pays to keep local copies between runs.</summary>
    bool IsRemote { get; }

    bool IsEncrypted => false;

    /// <summary>Lists the files at any depth below a folder, or all files for an empty name. A missing folder is empty.</summary>
    IAsyncEnumerable<StoredFile> ListAsync(string folder, CancellationToken cancellationToken);

    /// <summary>Fills a buffer from a file and returns the number of bytes, which is smaller only at the end of the file.</summary>
    /// <exception cref="FileNotFoundException">The file does not exist.</exception>
    Task<int> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken);

    /// <summary>Creates or replaces a file. Readers see all of it or nothing, and it is durable when the task completes.</summary>
    Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>Deletes a file if it exists.</summary>
    Task DeleteAsync(string name, CancellationToken cancellationToken);

    /// <summary>Writes a file whose name follows from the hash of its stored bytes, and returns that hash.</summary>
    async Task<string> WriteHashedAsync(Func<string, string> getName, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var hash = FileNames.Hash(content.Span);
        await WriteAsync(getName(hash), content, cancellationToken);
        return hash;
    }

    /// <summary>Reads a whole file, and returns the hash of its stored bytes too. That is null if they cannot be decrypted.</summary>
    async Task<(int Length, string? Hash)> ReadHashedAsync(string name, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var length = await ReadAsync(name, 0, buffer, cancellationToken);
        return (length, FileNames.Hash(buffer.Span[..length]));
    }

    /// <summary>Returns whether a file that <see cref="StoredFile.MayBeArchived"/> is unreadable at present.</summary>
    Task<bool> IsArchivedAsync(string name, CancellationToken cancellationToken) => Task.FromResult(false);

    /// <summary>Returns whether deleted files are known to go on taking space, as in a bucket with versions.</summary>
    Task<bool> KeepsDeletedFilesAsync(CancellationToken cancellationToken) => Task.FromResult(false);
}
