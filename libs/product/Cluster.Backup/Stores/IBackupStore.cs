namespace Cluster.Backup;

/// <summary>A file in a store. Its name is relative to the location, and has slashes.</summary>
public sealed record StoredFile(string Name, long Size, DateTimeOffset Modified);

/// <summary>A place that keeps the files of backups. Its methods throw an <see cref="IOException"/> when they fail.</summary>
public interface IBackupStore : IDisposable
{
    /// <summary>The path or URL, for messages.</summary>
    string Location { get; }

    /// <summary>Whether reads are so costly that it pays to keep local copies between runs.</summary>
    bool IsRemote { get; }

    /// <summary>Lists the files at any depth below a folder, or all files for an empty name. A missing folder is empty.</summary>
    IAsyncEnumerable<StoredFile> ListAsync(string folder, CancellationToken cancellationToken);

    /// <summary>Fills a buffer from a file and returns the number of bytes, which is smaller only at the end of the file.</summary>
    /// <exception cref="FileNotFoundException">The file does not exist.</exception>
    Task<int> ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken cancellationToken);

    /// <summary>Creates or replaces a file. Readers see all of it or nothing, and it is durable when the task completes.</summary>
    Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>Deletes a file if it exists.</summary>
    Task DeleteAsync(string name, CancellationToken cancellationToken);
}
