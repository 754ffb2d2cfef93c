using System.Buffers.Binary;
using Cluster.Pinset.Keys;
using Cluster.Storage;

namespace Cluster.Pinset.Changes;

/// <summary>
/// The point of the change log up to which removals have reached the IPFS daemon. It outlives the tracker's index. A new tracker gets the
/// later removals, and none gets the earlier ones again: their CIDs may have been pinned by hand since. Thread-safe.
/// </summary>
public sealed class UnpinProgress
{
    private readonly Lock _lock = new();
    private readonly Database _database;
    private readonly ulong _firstStart;
    private ulong _confirmed;

    internal UnpinProgress(Database database, RunHistory runs)
    {
        _database = database;
        _firstStart = runs.FirstStart;
        _confirmed = database.GetBytes(StateKeys.UnpinsConfirmed) is { } stored ? BinaryPrimitives.ReadUInt64LittleEndian(stored) : 0;
    }

    /// <summary>The highest number that was confirmed; 0 if none was.</summary>
    public ulong Confirmed => Volatile.Read(ref _confirmed);

    /// <summary>The number after which removals are pending. Those of releases without confirmations count as completed.</summary>
    public ulong PendingAfter => Confirmed is > 0 and var confirmed ? confirmed : _firstStart;

    /// <summary>Records that the removals up to a number need no unpin any more.</summary>
    public void Confirm(ulong sequence)
    {
        lock (_lock)
        {
            if (sequence <= _confirmed)
                return;
            Span<byte> bytes = stackalloc byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64LittleEndian(bytes, sequence);
            _database.Put(StateKeys.UnpinsConfirmed, bytes, Durability.Buffered);
            Volatile.Write(ref _confirmed, sequence);
        }
    }
}
