using System.Diagnostics;
using Cluster.Storage.Native;
using Retries;

namespace Cluster.Storage;

public sealed partial class Database
{
    /// <summary>Timeout of a write that the engine delays although the device has space; a recovery after a full device takes up to five seconds.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(60);

    private static readonly Backoff StallDelays = new(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(20));

    /// <summary>
    /// Writes a batch as one. With <see cref="Durability.Synced"/> the calling thread waits for the disk; everything written
    /// before, also buffered, is then durable too.
    /// </summary>
    /// <exception cref="StorageException">NoSpace: the device is full; writes succeed again some seconds after it has space.</exception>
    public void Write(WriteBatch batch, Durability durability)
    {
        var options = durability == Durability.Synced ? _handle.Synced : _handle.Buffered;
        var begun = 0L;

        // Read before the write: afterwards the number may include buffered writes of other threads.
        var synced = durability == Durability.Synced ? LastSequence + (ulong)batch.Count : 0;
        for (var delay = StallDelays.First; ; delay = StallDelays.Next(delay))
        {
            RocksDb.rocksdb_write(_handle, options, batch.Native, out var error);
            GC.KeepAlive(batch);
            try
            {
                CheckWrite(error);
                if (synced > 0)
                    _mark?.Advance(synced);
                return;
            }
            catch (StorageException e) when (e.Kind == StorageErrorKind.Stalled)
            {
                // The memtables wait to be flushed. The engine itself would wait for that without end, also on a full device.
                begun = begun == 0 ? Stopwatch.GetTimestamp() : begun;
                ThrowIfFull(e);
                if (Stopwatch.GetElapsedTime(begun) > WriteTimeout)
                    throw;
            }

            Thread.Sleep(delay);
        }
    }

    /// <summary>The engine resumes after a full device only when there is room for a memtable.</summary>
    private void ThrowIfFull(StorageException stall)
    {
        var free = new DriveInfo(Path).AvailableFreeSpace;
        if (free < _writeBufferBytes)
            throw new StorageException(StorageErrorKind.NoSpace, $"no space left for the database ({Path}): {free} bytes are free", stall);
    }
}
