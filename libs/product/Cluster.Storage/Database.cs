using System.Runtime.InteropServices;
using Cluster.Storage.Native;

namespace Cluster.Storage;

/// <summary>Condition for a write to be complete.</summary>
public enum Durability
{
    /// <summary>The operating system has it: survives a crash of the process, not of the machine.</summary>
    Buffered,

    /// <summary>It is on disk: survives both.</summary>
    Synced,
}

/// <summary>
/// An ordered map of byte strings on disk (RocksDB). For several threads. Keys that begin with a zero byte are the library's own.
/// </summary>
public sealed partial class Database : IDisposable
{
    private readonly DatabaseHandle _handle;
    private readonly long _writeBufferBytes;
    private SyncMark? _mark;
    private int _disposed;

    private Database(DatabaseHandle handle, string path, long writeBufferBytes)
    {
        _handle = handle;
        _writeBufferBytes = writeBufferBytes;
        Path = path;
    }

    /// <summary>The folder.</summary>
    public string Path { get; }

    /// <summary>Whether it was opened without the right to write.</summary>
    public bool IsReadOnly => _mark is null;

    private ulong LastSequence => RocksDb.rocksdb_get_latest_sequence_number(_handle);

    /// <summary>
    /// Opens the database in a folder and checks its format. Unless it is only read, its files are checked first; a damaged one is left as it is.
    /// </summary>
    /// <exception cref="StorageException">
    /// LockHeld, Corruption, NotFound, UnknownFormat, EngineMissing and others; the message says what to do.
    /// </exception>
    public static Database Open(string path, DatabaseOptions options)
    {
        RocksDbLibrary.Ensure();
        var full = System.IO.Path.GetFullPath(path);
        if (options.CreateIfMissing && !options.ReadOnly)
            CreateFolder(full);
        Database? database = null;
        try
        {
            var isUnverified = !options.ReadOnly && Exists(full) && !Verify(full, options);
            database = new Database(OpenHandle(full, options), full, WriteBufferBytes(options)) { HasUnverifiedTables = isUnverified };
            database.CheckFormat(options);

            // The engine has flushed what it recovered.
            if (!options.ReadOnly)
            {
                Bulk.BulkLoad.DeleteFiles(full);
                database._mark = new SyncMark(full, database.LastSequence);
            }

            return database;
        }
        catch (Exception e)
        {
            database?.Dispose();
            if (e is IOException or UnauthorizedAccessException)
                throw StorageException.FromEngine($"IO error: {e.Message} {e.InnerException?.Message}".TrimEnd(), full);
            throw;
        }
    }

    /// <summary>Removes the database of a folder, and the folder when nothing else is in it.</summary>
    public static void Destroy(string path)
    {
        RocksDbLibrary.Ensure();
        if (!Directory.Exists(path))
            return;
        var options = RocksDb.rocksdb_options_create();
        try
        {
            RocksDb.rocksdb_destroy_db(options, path, out var error);
            RocksDb.Check(error, path);
            if (!Directory.Exists(path))
                return;
            File.Delete(System.IO.Path.Combine(path, SyncMark.FileName));
            if (!Directory.EnumerateFileSystemEntries(path).Any())
                Directory.Delete(path);
        }
        finally
        {
            RocksDb.rocksdb_options_destroy(options);
        }
    }

    /// <summary>Returns the value of a key without copying it.</summary>
    public unsafe PinnableSlice Get(scoped ReadOnlySpan<byte> key, Snapshot? snapshot = null)
    {
        // The value is in the cache and keeps the database open until it is disposed.
        _handle.Retain();
        var slice = nint.Zero;
        try
        {
            using var reading = new SnapshotUse(_handle, snapshot);
            nint error;
            fixed (byte* k = key)
                slice = RocksDb.rocksdb_get_pinned(_handle.Native, reading.Options, k, (nuint)key.Length, out error);
            RocksDb.Check(error, Path);
            return new PinnableSlice(slice, _handle);
        }
        finally
        {
            if (slice == 0)
                _handle.DangerousRelease();
        }
    }

    /// <summary>Returns a copy of the value of a key, or null.</summary>
    public byte[]? GetBytes(ReadOnlySpan<byte> key, Snapshot? snapshot = null)
    {
        using var value = Get(key, snapshot);
        return value.Found ? value.Span.ToArray() : null;
    }

    /// <summary>Whether a key exists.</summary>
    public bool Contains(ReadOnlySpan<byte> key, Snapshot? snapshot = null)
    {
        using var value = Get(key, snapshot);
        return value.Found;
    }

    /// <summary>Writes one key.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Durability durability)
    {
        using var batch = new WriteBatch();
        batch.Put(key, value);
        Write(batch, durability);
    }

    /// <summary>Makes everything that was written so far durable.</summary>
    public void Sync()
    {
        var written = LastSequence;
        RocksDb.rocksdb_flush_wal(_handle, 1, out var error);
        CheckWrite(error);
        _mark?.Advance(written);
    }

    /// <summary>Holds the present state for reading.</summary>
    public Snapshot CreateSnapshot() => new(_handle);

    /// <summary>Walks a range in key order.</summary>
    /// <param name="range">What to walk over.</param>
    /// <param name="snapshot">The state to read; null for the present one.</param>
    /// <param name="fillCache">False for scans of much that is read once, so that they do not drive out what is in use.</param>
    /// <param name="readAheadBytes">Bytes to read ahead of a long scan; 0 leaves it to the engine.</param>
    public Cursor CreateCursor(CursorRange range, Snapshot? snapshot = null, bool fillCache = true, int readAheadBytes = 0) =>
        new(_handle, snapshot, range, fillCache, readAheadBytes);

    /// <summary>
    /// Makes a consistent copy in a new folder (hard links where the file system allows). The folder must not exist.
    /// </summary>
    public void CreateCheckpoint(string folder)
    {
        var checkpoint = RocksDb.rocksdb_checkpoint_object_create(_handle, out var error);
        RocksDb.Check(error, Path);
        try
        {
            RocksDb.rocksdb_checkpoint_create(checkpoint, folder, 0, out error);
            RocksDb.Check(error, folder);
        }
        finally
        {
            RocksDb.rocksdb_checkpoint_object_destroy(checkpoint);
        }
    }

    /// <summary>Writes what is in memory to files and waits for it.</summary>
    public void Flush()
    {
        var options = RocksDb.rocksdb_flushoptions_create();
        try
        {
            var written = LastSequence;
            RocksDb.rocksdb_flush(_handle, options, out var error);
            CheckWrite(error);
            _mark?.Advance(written);
        }
        finally
        {
            RocksDb.rocksdb_flushoptions_destroy(options);
        }
    }

    /// <summary>Rewrites all files without what was overwritten or removed.</summary>
    public unsafe void Compact() => RocksDb.rocksdb_compact_range(_handle, null, 0, null, 0);

    /// <summary>Rewrites the files that hold keys with a prefix.</summary>
    public unsafe void Compact(ReadOnlySpan<byte> prefix)
    {
        ReadOnlySpan<byte> end = KeyRange.EndOfPrefix(prefix);
        fixed (byte* s = prefix, e = end)
            RocksDb.rocksdb_compact_range(_handle, s, (nuint)prefix.Length, e, (nuint)end.Length);
    }

    /// <summary>Returns a property of RocksDB ("rocksdb.estimate-num-keys"), or null if it does not exist.</summary>
    public string? Property(string name)
    {
        var text = RocksDb.rocksdb_property_value(_handle, name);
        if (text == 0)
            return null;
        var value = Marshal.PtrToStringUTF8(text);
        RocksDb.rocksdb_free(text);
        return value;
    }

    /// <summary>Flushes the database, and closes it as soon as no cursor, snapshot or pinned value is left.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        try
        {
            if (!IsReadOnly)
                Flush();
        }
        catch (StorageException)
        {
            // As after a kill, the log has every write. The next open reads it, and reports a disk that is still full or damaged.
        }
        finally
        {
            _mark?.Dispose();

            // The process must not end while the engine reads.
            lock (_verificationLock)
                _handle.Dispose();
        }
    }

    /// <summary>Keeps the resources of a read alive while it runs, even if the snapshot is disposed meanwhile.</summary>
    private readonly ref struct SnapshotUse(DatabaseHandle db, Snapshot? snapshot)
    {
        private readonly SafeHandle? _retained = snapshot?.Retain();

        public nint Options { get; } = snapshot?.ReadOptions ?? db.ReadOptions;

        public void Dispose() => _retained?.DangerousRelease();
    }

    private static void CreateFolder(string path)
    {
        try
        {
            Directory.CreateDirectory(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StorageException(StorageErrorKind.IOError, $"cannot create the database directory: {e.Message}", e);
        }
    }
}
