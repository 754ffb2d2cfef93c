namespace Cluster.Connector.Writing;

/// <summary>
/// The file system with the blocks of the peer's own Kubo. Nothing is durable before a sync names it. An error is an
/// <see cref="IOException"/> whose <see cref="Exception.HResult"/> is the number of the system. Thread-safe.
/// </summary>
internal interface IBlockDisk
{
    /// <summary>Runs work that calls the other methods. They can block for long, which a thread of the pool must not.</summary>
    Task RunAsync(Action work);

    /// <summary>Reads a file until it ends or the buffer is full. Returns the number of bytes, or null if there is no such file.</summary>
    int? Read(string path, Span<byte> buffer);

    /// <summary>Creates a file that does not exist yet.</summary>
    void Create(string path, ReadOnlySpan<byte> data);

    /// <summary>Returns the size of a file, or null if there is none.</summary>
    long? GetSize(string path);

    /// <summary>Renames a file atomically, also over another one. Returns false if the file or the new directory is missing.</summary>
    bool TryRename(string from, string to);

    /// <summary>Creates a directory unless it exists.</summary>
    void CreateDirectory(string path);

    /// <summary>Deletes a file if it exists.</summary>
    void Delete(string path);

    /// <summary>Returns the paths of the files in a directory, and none if that is missing.</summary>
    IReadOnlyList<string> ListFiles(string directory);

    /// <summary>Prepares the syncs of some writes. It must precede them, or a sync could miss that they have failed.</summary>
    IDiskSync BeginWrites();
}

/// <summary>Makes writes durable. Not thread-safe.</summary>
internal interface IDiskSync : IDisposable
{
    /// <summary>Syncs the bytes of some files and the names in some directories. It cannot be cancelled.</summary>
    Task SyncAsync(IReadOnlyCollection<string> files, IReadOnlyCollection<string> directories);
}
