using System.Buffers.Binary;
using Cluster.Storage.Native;

namespace Cluster.Storage;

// Checks before a database is opened for writing. That would make a loss final: the engine deletes the logs and files that it did not use.
public sealed partial class Database
{
    /// <summary>The recovery mode that fails at any invalid record; the default one stops there in silence.</summary>
    private const int TolerateIncompleteTailOnly = 0;

    /// <summary>Bytes of checksum, length and type before a record of a log. A record begins with the number of its write.</summary>
    private const int RecordHeaderBytes = 7;

    private readonly Lock _verificationLock = new();

    /// <summary>Whether the open left the tables out. Each read checks its blocks, so damage never looks like absence.</summary>
    public bool HasUnverifiedTables { get; private init; }

    /// <summary>Returns whether a folder holds a database, or the remains of one.</summary>
    public static bool Exists(string path) => Directory.Exists(path) && new DirectoryInfo(path).EnumerateFiles()
        .Any(static file => file.Name is "CURRENT" or SyncMark.FileName || file.Extension is ".sst" or ".log");

    /// <summary>Reads all tables of the open database and compares their checksums. A disposal waits for it.</summary>
    /// <exception cref="StorageException">Corruption: a table is damaged or missing.</exception>
    public void VerifyTables()
    {
        try
        {
            lock (_verificationLock)
                VerifyTables(_handle, Path);
        }
        catch (StorageException e) when (e.MeansDamagedFile)
        {
            throw StorageException.FromDamage(Path, e.Message);
        }
    }

    /// <returns>Whether the tables were checked too.</returns>
    private static bool Verify(string path, DatabaseOptions options)
    {
        try
        {
            return VerifyFiles(path, options with { ReadOnly = true });
        }
        catch (Exception e) when (e is StorageException or IOException)
        {
            // The files of a database in use come and go while they are read.
            ThrowIfLocked(path, options);
            if (e is StorageException { MeansDamagedFile: true } error)
                throw StorageException.FromDamage(path, error.Message);
            throw;
        }
    }

    private static bool VerifyFiles(string path, DatabaseOptions options)
    {
        var synced = SyncMark.Read(path);
        using var handle = OpenHandle(path, options, native =>
        {
            // Without a mark nothing shows that an invalid record was never acknowledged.
            if (synced is null)
                RocksDb.rocksdb_options_set_wal_recovery_mode(native, TolerateIncompleteTailOnly);
        });
        var last = RocksDb.rocksdb_get_latest_sequence_number(handle);
        if (last < synced)
            throw StorageException.FromDamage(path, $"it can be read up to write {last}, but {synced} writes were stored");
        if (ReadFirstLogged(path) is { } first && first <= last && ReadLastFlushed(path, options) + 1 < first)
            throw StorageException.FromDamage(path, $"writes before number {first} are missing");
        if (new DirectoryInfo(path).EnumerateFiles("*.sst").Sum(static table => table.Length) > options.MaxVerifiedBytes)
            return false;
        VerifyTables(handle, path);
        return true;
    }

    private static void VerifyTables(DatabaseHandle handle, string path)
    {
        RocksDb.rocksdb_verify_checksum(handle, out var error);
        RocksDb.Check(error, path);
    }

    /// <summary>Returns the number of the oldest write in the logs; null if they are empty.</summary>
    private static ulong? ReadFirstLogged(string path) => Directory.EnumerateFiles(path, "*.log").Min(static log =>
    {
        using var file = File.OpenHandle(log, share: FileShare.ReadWrite);
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        var isWhole = RandomAccess.Read(file, number, RecordHeaderBytes) == number.Length;
        return isWhole ? BinaryPrimitives.ReadUInt64LittleEndian(number) : (ulong?)null;
    });

    /// <summary>Returns the number of the last write that the manifest knows of, by opening the database without its logs.</summary>
    private static ulong ReadLastFlushed(string path, DatabaseOptions options)
    {
        var empty = Directory.CreateDirectory(System.IO.Path.Combine(path, "no-logs"));
        try
        {
            using var handle = OpenHandle(path, options, native => RocksDb.rocksdb_options_set_wal_dir(native, empty.FullName));
            return RocksDb.rocksdb_get_latest_sequence_number(handle);
        }
        finally
        {
            empty.Delete();
        }
    }

    private static void ThrowIfLocked(string path, DatabaseOptions options)
    {
        try
        {
            using var handle = OpenHandle(
                path, options with { CreateIfMissing = false }, static native => RocksDb.rocksdb_options_set_error_if_exists(native, 1));
        }
        catch (StorageException e) when (e.Kind != StorageErrorKind.LockHeld)
        {
            // The engine got the lock, and then failed as these options demand.
        }
    }
}
