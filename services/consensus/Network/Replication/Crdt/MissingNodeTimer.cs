using System.Buffers.Binary;
using Cluster.Consensus.Replication;
using Cluster.Storage;
using Crdt;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Decides whether the missing nodes of the history may still arrive. A failed fetch does not show that a node is lost, because a silent
/// peer may have it, so a node is awaited for as long as a silent member is. Thread-safe.
/// </summary>
/// <remarks>
/// The wait counts running time and is stored, because nothing expires during it and many machines are never up for a whole day.
/// </remarks>
internal sealed class MissingNodeTimer(Database database, TimeProvider timeProvider)
{
    /// <summary>The row has the digest of each node, followed by the ticks for which it was awaited (8 bytes, little-endian).</summary>
    private const byte Key = 0x58;
    private const int EntryBytes = BlockId.DigestLength + sizeof(long);
    private const int MaxStored = 4096;

    private static readonly TimeSpan StoreInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private Dictionary<BlockId, TimeSpan>? _waited;
    private long _countedAt;
    private long _storedAt;
    private bool _hasRow;

    /// <summary>Returns whether any missing node is awaited. The wait for a node begins with the first call that names it.</summary>
    public bool IsAnyAwaited(IReadOnlyCollection<BlockId> missing)
    {
        lock (_lock)
        {
            var now = timeProvider.GetTimestamp();
            if (_waited is null)
                (_waited, _countedAt, _storedAt) = (Load(), now, now);
            var (earlier, elapsed) = (_waited, timeProvider.GetElapsedTime(_countedAt, now));
            _waited = missing.ToDictionary(static node => node, node => earlier.TryGetValue(node, out var time) ? time + elapsed : default);
            _countedAt = now;
            if (timeProvider.GetElapsedTime(_storedAt, now) >= StoreInterval)
            {
                _storedAt = now;
                Store([.. _waited.Where(static node => node.Value > TimeSpan.Zero).Take(MaxStored)]);
            }

            return _waited.Values.Any(static time => time < KnownMembers.SilenceTtl);
        }
    }

    /// <summary>Returns for how long each awaited node had been missing at the last call of <see cref="IsAnyAwaited"/>.</summary>
    public TimeSpan[] ListWaits()
    {
        lock (_lock)
            return [.. _waited?.Values.Where(static time => time < KnownMembers.SilenceTtl) ?? []];
    }

    private Dictionary<BlockId, TimeSpan> Load()
    {
        var waited = new Dictionary<BlockId, TimeSpan>();
        using var row = database.Get([Key]);
        for (var rest = row.Found ? row.Span : []; rest.Length >= EntryBytes; rest = rest[EntryBytes..])
        {
            var ticks = BinaryPrimitives.ReadInt64LittleEndian(rest[BlockId.DigestLength..]);
            waited[BlockId.FromDigest(rest[..BlockId.DigestLength])] = TimeSpan.FromTicks(ticks);
        }

        _hasRow = waited.Count > 0;
        return waited;
    }

    private void Store(KeyValuePair<BlockId, TimeSpan>[] waited)
    {
        if (waited.Length == 0 && !_hasRow)
            return;
        var row = new byte[waited.Length * EntryBytes];
        foreach (var (index, (node, time)) in waited.Index())
        {
            var entry = row.AsSpan(index * EntryBytes, EntryBytes);
            node.WriteDigest(entry);
            BinaryPrimitives.WriteInt64LittleEndian(entry[BlockId.DigestLength..], time.Ticks);
        }

        database.Put([Key], row, Durability.Buffered);
        _hasRow = waited.Length > 0;
    }
}
