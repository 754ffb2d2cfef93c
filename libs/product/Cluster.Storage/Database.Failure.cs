using Cluster.Storage.Native;

namespace Cluster.Storage;

public sealed partial class Database
{
    private readonly TaskCompletionSource<StorageException> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Completes with the error after which the database rejects all writes until it is opened again. RocksDB recovers from a full disk
    /// by itself, but from no other failed write, however short the fault was.
    /// </summary>
    public Task<StorageException> Failed => _failed.Task;

    private static bool IsTemporary(StorageException error) => error.Kind is StorageErrorKind.NoSpace or StorageErrorKind.Stalled;

    /// <summary>Throws the error of a write, sync or flush, and completes <see cref="Failed"/> if it has stopped the database.</summary>
    private void CheckWrite(nint status)
    {
        try
        {
            RocksDb.Check(status, Path);
        }
        catch (StorageException error) when (!IsTemporary(error) && !IsReadOnly)
        {
            if (!Failed.IsCompleted && RejectsAllWrites())
                _failed.TrySetResult(error);
            throw;
        }
    }

    /// <summary>Tries an empty write. RocksDB has no property for its stored error, but returns it for every write.</summary>
    private bool RejectsAllWrites()
    {
        using var empty = new WriteBatch();
        try
        {
            RocksDb.rocksdb_write(_handle, _handle.Buffered, empty.Native, out var status);
            RocksDb.Check(status, Path);
            return false;
        }
        catch (StorageException error)
        {
            return !IsTemporary(error);
        }
    }
}
