using Cluster.Pinset.RaftStore;
using Cluster.Storage;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using DurableFiles;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Moves the log that earlier versions wrote with the Raft library into the database of the pinset, and term and vote into a
/// folder of their own. After a kill at any moment the next start does the rest.
/// </summary>
internal static class ReleasedRaftLog
{
    private const long BytesPerBatch = 4 << 20;

    private static readonly string[] Pages = ["data", "metadata"];

    /// <summary>Moves the log unless that was done. Returns the folder of term and vote.</summary>
    /// <param name="folder">Folder of the library's log.</param>
    /// <param name="database">The database.</param>
    /// <param name="start">The last entry that the log no longer has.</param>
    /// <param name="cancellationToken">Cancels the start of the peer.</param>
    internal static async Task<string> MoveAsync(
        string folder, Database database, RaftEntryHeader start, CancellationToken cancellationToken)
    {
        var votes = Directory.CreateDirectory(Path.Combine(folder, "votes")).FullName;
        var checkpoint = Path.Combine(folder, "checkpoint");
        if (!RaftLogRows.Exist(database))
        {
            using var batch = new WriteBatch();
            RaftLogRows.Delete(batch, 0, long.MaxValue - 1);

            // Releases up to 2.5.0 leave a checkpoint of four bytes in place of a log that they have moved.
            if (new FileInfo(checkpoint) is { Exists: true, Length: > sizeof(uint) })
                await CopyAsync(folder, database, batch, start, cancellationToken);
            RaftLogRows.WriteVersion(batch);
            database.Write(batch, Durability.Synced);
        }

        if (File.Exists(Path.Combine(folder, "state")))
        {
            File.Move(Path.Combine(folder, "state"), Path.Combine(votes, "state"), overwrite: true);
            DirectorySync.FlushFileSystem(votes);
        }

        File.Delete(checkpoint);
        foreach (var pages in Pages.Select(name => Path.Combine(folder, name)).Where(Directory.Exists))
            Directory.Delete(pages, recursive: true);
        return votes;
    }

    private static async Task CopyAsync(
        string folder, Database database, WriteBatch batch, RaftEntryHeader start, CancellationToken cancellationToken)
    {
        var options = new WriteAheadLog.Options
        {
            Location = folder,
            ChunkSize = 1 << 20,
            HashAlgorithm = WriteAheadLog.IntegrityHashAlgorithm.Crc32,
        };
        await using var log = new WriteAheadLog(options, new Start(start));
        await log.InitializeAsync(cancellationToken);
        for (var index = start.Index + 1; index <= log.LastEntryIndex; index++)
        {
            using var entries = await log.ReadAsync(index, index, cancellationToken);
            var entry = entries[0];
            var payload = await entry.ToByteArrayAsync(token: cancellationToken);
            RaftLogRows.Write(batch, new RaftEntryHeader(index, entry.Term, payload.Length, entry.IsConfiguration), payload);
            if (batch.SizeInBytes < BytesPerBatch)
                continue;
            database.Write(batch, Durability.Buffered);
            batch.Clear();
        }
    }

    /// <summary>Tells the library where its log starts, and applies nothing.</summary>
    private sealed class Start(RaftEntryHeader start) : IStateMachine
    {
        public ISnapshot? Snapshot { get; } = start.Index > 0 ? new Notice(start) : null;

        public ValueTask<long> ApplyAsync(LogEntry entry, CancellationToken token) => new(entry.Index);

        public ValueTask ReclaimGarbageAsync(long watermark, CancellationToken token) => default;
    }

    private sealed class Notice(RaftEntryHeader start) : ISnapshot
    {
        public long Index => start.Index;

        public long Term => start.Term;

        bool IDataTransferObject.IsReusable => true;

        long? IDataTransferObject.Length => 0;

        ValueTask IDataTransferObject.WriteToAsync<TWriter>(TWriter writer, CancellationToken token) => default;
    }
}
