using Cluster.Contracts.V1;
using Cluster.Storage;

namespace Cluster.Connector.Blocks;

// The keys are "b" with a multihash and a codec for a row, "h" for the history, and "s" for the sets of running walks. Rows are written
// without a sync. The history is in the same log as they are, so a power cut never leaves a row without the history that it needs.
public sealed partial class BlockTable
{
    private static readonly TimeSpan ReopenDelay = TimeSpan.FromMinutes(1);

    /// <summary>The stored reading of the clock is at most this much older than any stored mark.</summary>
    private static readonly TimeSpan MaxClockLag = TimeSpan.FromSeconds(1);

    private static readonly DatabaseOptions Options = new()
    {
        Format = new("blocks", 1),
        WriteBufferBytes = 2 << 20,
        BlockCacheBytes = 4 << 20,
        BlockBytes = 4 << 10,
        FirstLevelBytes = 8 << 20,

        // Each read checks its part of the files, and a table of gigabytes must not delay a start.
        MaxVerifiedBytes = 0,
    };

    private Database? _database;
    private TableClock? _clock;
    private HashHistory? _history;
    private long _historyStoredAt;
    private long? _failedAt;
    private bool _isFailing;
    private bool _isDisposed;

    /// <summary>Identifies the table, so that the tracker notices when it has to be filled again. It is 0 if there is none.</summary>
    internal long Id => Read(_ => _history)?.TableId ?? 0;

    internal HashHistory History
    {
        get
        {
            lock (_lock)
                return _history ??= new() { TableId = timeProvider.GetUtcNow().UtcTicks };
        }
    }

    private static ReadOnlySpan<byte> HistoryKey => "h"u8;

    /// <summary>Closes the table, and notes that the stop was clean.</summary>
    public void Dispose() => Close(isClean: true);

    /// <summary>Closes the table. Without a clean stop, it is left as after a crash.</summary>
    internal void Close(bool isClean)
    {
        lock (_lock)
        {
            if (_database is not null && isClean)
                TryWrite(static (_, _) => { }, Durability.Synced, isLast: true);
            _isDisposed = true;
            _database?.Dispose();
            _database = null;
        }
    }

    internal long ReadClock()
    {
        lock (_lock)
        {
            Open(creates: true);
            return (_clock ??= new(0, timeProvider)).Read();
        }
    }

    /// <summary>Begins a check in the store and the life that the tracker names, if it names any.</summary>
    internal (long Generation, long Now) BeginCheck(HashTerms? terms)
    {
        lock (_lock)
        {
            var now = ReadClock();
            if (terms is not null && History.Enter(terms.Store, terms.Life, now).CatchUp(terms.DamageNumber, now) is var entered
                && entered != History)
            {
                StoreHistory(entered);
            }

            return (Generation, ReadClock());
        }
    }

    /// <summary>Numbers a check that reports damage to the tracker, which can then tell this table from any earlier copy of it.</summary>
    internal long CountDamage(HashTerms terms)
    {
        lock (_lock)
        {
            var number = Math.Max(History.DamageNumber, terms.DamageNumber) + 1;
            StoreHistory(History with { DamageNumber = number });
            return number;
        }
    }

    /// <summary>Notes that the IPFS daemon has answered in a life.</summary>
    internal void NoteAlive(string life, long time)
    {
        lock (_lock)
            _history = _history?.Life == life && time - _history.AliveAt > MaxClockLag.Ticks ? _history with { AliveAt = time } : _history;
    }

    /// <summary>Returns the default value if there is no database, or if it fails.</summary>
    internal T? Read<T>(Func<Database, T> query)
    {
        lock (_lock)
        {
            try
            {
                return Open(creates: false) is { } database ? query(database) : default;
            }
            catch (StorageException error)
            {
                Discard(error.Message);
                return default;
            }
        }
    }

    internal bool TryWrite(
        Action<Database, WriteBatch> fill, Durability durability = Durability.Buffered, bool creates = true, bool isLast = false)
    {
        lock (_lock)
        {
            if (Open(creates) is not { } database)
                return false;
            try
            {
                using var batch = new WriteBatch();
                fill(database, batch);
                var now = _clock!.Read();
                var storesHistory = durability == Durability.Synced || now - MaxClockLag.Ticks > _historyStoredAt;
                if (storesHistory)
                    batch.Put(HistoryKey, EncodeHistory(now, isLast));
                database.Write(batch, durability);
                (_historyStoredAt, _isFailing) = (storesHistory ? now : _historyStoredAt, false);
                return true;
            }
            catch (StorageException error)
            {
                Fail(error);
                return false;
            }
        }
    }

    private Database? Open(bool creates, bool mayRetry = true)
    {
        if (_database is not null || _isDisposed || folder is null || (!creates && !Directory.Exists(folder))
            || (_failedAt is { } failedAt && timeProvider.GetElapsedTime(failedAt) < ReopenDelay))
        {
            return _database;
        }

        try
        {
            _database = Database.Open(folder, Options);

            // The checks that are running have dated their hashes by another clock.
            Generation += _clock is null ? 0 : 1;
            _recentDamage.Clear();
            RestoreHistory(_database.GetBytes(HistoryKey));
            using var batch = new WriteBatch();
            batch.DeletePrefix(SeenBlocks.Prefix);
            batch.Put(HistoryKey, EncodeHistory(_historyStoredAt = _clock!.Read(), isClean: false));
            _database.Write(batch, Durability.Synced);
        }
        catch (StorageException error)
        {
            _database?.Dispose();
            _database = null;
            var generation = Generation;
            Fail(error);

            // A discarded table makes way for a new one at once.
            if (Generation != generation && mayRetry)
                return Open(creates, mayRetry: false);
            _failedAt = timeProvider.GetTimestamp();
        }

        return _database;
    }

    private void StoreHistory(HashHistory history)
    {
        (_history, _historyStoredAt) = (history, long.MinValue);
        TryWrite(static (_, _) => { }, Durability.Synced);
    }

    private byte[] EncodeHistory(long now, bool isClean)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(now);
        writer.Write(timeProvider.GetUtcNow().UtcTicks);
        writer.Write(isClean);
        History.Write(writer);
        return stream.ToArray();
    }

    private void RestoreHistory(byte[]? stored)
    {
        (_clock, _history) = (new(0, timeProvider), null);
        if (stored is null)
            return;
        using var reader = new BinaryReader(new MemoryStream(stored));
        var (reading, downtime) = (reader.ReadInt64(), timeProvider.GetUtcNow().UtcTicks - reader.ReadInt64());
        var wasClean = reader.ReadBoolean();
        _clock = new(reading + Math.Max(downtime, wasClean ? 0 : MaxClockLag.Ticks), timeProvider);
        var now = _clock.Read();
        _history = HashHistory.Read(reader).Restart(now, wasClean);

        // If the time of day was set back, the hashes may have any age.
        if (downtime < -MaxClockLag.Ticks)
            _history = _history with { ValidSince = now };
    }

    private void Fail(StorageException error)
    {
        if (error.Kind is StorageErrorKind.Corruption or StorageErrorKind.UnknownFormat or StorageErrorKind.NotFound)
        {
            Discard(error.Message);
            return;
        }

        if (!_isFailing)
            BlockLog.NotWritten(logger, error.Message);
        _isFailing = true;
    }

    private void Discard(string reason)
    {
        if (_isDisposed || !Directory.Exists(folder))
            return;
        BlockLog.Discarded(logger, reason);
        _database?.Dispose();
        (_database, _clock, _history, _failedAt) = (null, null, null, null);
        _recentDamage.Clear();
        Generation++;
        try
        {
            // The folder itself may be a link to another disk.
            Array.ForEach(Directory.GetFiles(folder), File.Delete);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // What is left must not be used again.
            BlockLog.NotWritten(logger, error.Message);
            _isDisposed = true;
        }
    }
}
