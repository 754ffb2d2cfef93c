using System.Buffers.Binary;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Pinset.RaftStore;

/// <summary>
/// Rows that belong to a state in Raft mode: its position in the log, and the last write of each peer. They are written in the batch of the changes and are
/// replaced with the state, so that a restart neither repeats nor misses an entry.
/// </summary>
public static class RaftStateRows
{
    private const byte Position = (byte)'i';
    private const byte LastWrites = (byte)'w';

    /// <summary>The position of the present state.</summary>
    public static RaftPosition ReadPosition(PinStore store)
    {
        using var value = store.Database.Get([store.DagKeyPrefix, Position]);
        return Parse(value);
    }

    /// <summary>The position of a state at the moment of the snapshot.</summary>
    public static RaftPosition ReadPosition(StateSnapshot snapshot)
    {
        using var value = snapshot.Database.Get([PinStore.GetDagKeyPrefix(snapshot.Totals.Generation), Position], snapshot.Native);
        return Parse(value);
    }

    /// <summary>Adds the position to a batch.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="prefix">Of the state that it belongs to: <see cref="PinTransaction.DagKeyPrefix"/> or <see cref="PinReplacement.DagKeyPrefix"/>.</param>
    /// <param name="position">The position.</param>
    public static void Write(WriteBatch batch, byte prefix, RaftPosition position)
    {
        Span<byte> value = stackalloc byte[24];
        BinaryPrimitives.WriteInt64LittleEndian(value, position.Applied);
        BinaryPrimitives.WriteInt64LittleEndian(value[8..], position.LogStart);
        BinaryPrimitives.WriteInt64LittleEndian(value[16..], position.LogStartTerm);
        batch.Put([prefix, Position], value);
    }

    /// <summary>The last write of a peer; zeros if there is none.</summary>
    public static RaftWriteId ReadLastWrite(PinStore store, in PeerId peer)
    {
        using var value = store.Database.Get([store.DagKeyPrefix, LastWrites, .. peer.Bytes]);
        return value.Found ? ParseWrite(value.Span) : default;
    }

    /// <summary>The last writes of all peers at the moment of the snapshot.</summary>
    public static IReadOnlyList<KeyValuePair<PeerId, RaftWriteId>> ReadLastWrites(StateSnapshot snapshot)
    {
        var writes = new List<KeyValuePair<PeerId, RaftWriteId>>();
        using var cursor = snapshot.Database.CreateCursor(
            CursorRange.Prefix([PinStore.GetDagKeyPrefix(snapshot.Totals.Generation), LastWrites]), snapshot.Native);
        while (cursor.MoveNext())
            writes.Add(new(PeerId.FromBytes(cursor.Key[2..]), ParseWrite(cursor.Value)));
        return writes;
    }

    /// <summary>Adds the last write of a peer to a batch.</summary>
    public static void Write(WriteBatch batch, byte prefix, in PeerId peer, RaftWriteId write)
    {
        Span<byte> value = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(value, write.Session);
        BinaryPrimitives.WriteUInt64LittleEndian(value[8..], write.Number);
        batch.Put([prefix, LastWrites, .. peer.Bytes], value);
    }

    /// <summary>Adds the removal of a last write to a batch.</summary>
    internal static void DeleteLastWrite(WriteBatch batch, byte prefix, in PeerId peer) => batch.Delete([prefix, LastWrites, .. peer.Bytes]);

    private static RaftPosition Parse(PinnableSlice value) => value.Found
        ? new RaftPosition(
            BinaryPrimitives.ReadInt64LittleEndian(value.Span),
            BinaryPrimitives.ReadInt64LittleEndian(value.Span[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(value.Span[16..]))
        : default;

    private static RaftWriteId ParseWrite(ReadOnlySpan<byte> value) =>
        new(BinaryPrimitives.ReadUInt64LittleEndian(value), BinaryPrimitives.ReadUInt64LittleEndian(value[8..]));
}
