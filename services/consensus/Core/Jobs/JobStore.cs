using System.Buffers.Binary;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Consensus.Jobs;

/// <summary>
/// The unfinished jobs of the local peer, in the database of the pinset: kind, peer ID → three counts, cursor. Writes are not synced: the
/// next commit of the pinset does that, and a lost cursor only repeats a step. Thread-safe.
/// </summary>
public sealed class JobStore(Database database)
{
    private const byte Prefix = 0x4A;
    private const int CountBytes = 3 * sizeof(long);

    /// <summary>Returns the keys of all stored jobs.</summary>
    public IReadOnlyList<JobKey> List()
    {
        var jobs = new List<JobKey>();
        using var rows = database.CreateCursor(CursorRange.Prefix([Prefix]));
        while (rows.MoveNext())
            jobs.Add(new JobKey((JobKind)rows.Key[1], rows.Key.Length > 2 ? PeerId.FromBytes(rows.Key[2..]) : default));
        return jobs;
    }

    /// <summary>Returns the progress of a job; null if it is not stored.</summary>
    public JobProgress? Find(JobKey job) => database.GetBytes(GetKey(job)) is { } value
        ? new JobProgress(
            value.AsMemory(CountBytes),
            BinaryPrimitives.ReadInt64LittleEndian(value),
            BinaryPrimitives.ReadInt64LittleEndian(value.AsSpan(8)),
            BinaryPrimitives.ReadInt64LittleEndian(value.AsSpan(16)))
        : null;

    /// <summary>Stores the progress of a job.</summary>
    public void Save(JobKey job, JobProgress progress)
    {
        var value = new byte[CountBytes + progress.Cursor.Length];
        BinaryPrimitives.WriteInt64LittleEndian(value, progress.Examined);
        BinaryPrimitives.WriteInt64LittleEndian(value.AsSpan(8), progress.Changed);
        BinaryPrimitives.WriteInt64LittleEndian(value.AsSpan(16), progress.Failed);
        progress.Cursor.CopyTo(value.AsMemory(CountBytes));
        database.Put(GetKey(job), value, Durability.Buffered);
    }

    /// <summary>Removes a job.</summary>
    public void Remove(JobKey job)
    {
        using var batch = new WriteBatch();
        batch.Delete(GetKey(job));
        database.Write(batch, Durability.Buffered);
    }

    private static byte[] GetKey(JobKey job) => [Prefix, (byte)job.Kind, .. job.Peer.Bytes];
}
