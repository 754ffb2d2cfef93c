using System.Buffers.Binary;
using Cluster.Storage;

namespace Cluster.Pinset.RaftStore;

/// <summary>An entry of the Raft log without its payload.</summary>
/// <param name="Index">Its index.</param>
/// <param name="Term">Term of the leader that made it.</param>
/// <param name="PayloadBytes">Length of its payload.</param>
/// <param name="IsConfiguration">Whether it changes the members.</param>
public readonly record struct RaftEntryHeader(long Index, long Term, int PayloadBytes, bool IsConfiguration);

/// <summary>
/// The Raft log in the database of the pinset. Both share the engine's write-ahead log, so that a synced write of entries also makes durable what was applied
/// before, and an entry is never removed before its changes are durable. Headers and payloads are apart, because a start reads all headers.
/// </summary>
public static class RaftLogRows
{
    private const byte Log = 0x30;
    private const byte Headers = (byte)'h';
    private const byte Payloads = (byte)'p';
    private const byte Version = 1;

    private static readonly byte[] VersionKey = [Log, (byte)'v'];

    /// <summary>Whether the database has a log.</summary>
    /// <exception cref="StorageException">It was written by a later version of this program.</exception>
    public static bool Exist(Database database)
    {
        ArgumentNullException.ThrowIfNull(database);
        using var version = database.Get(VersionKey);
        if (version.Found && (version.Span.Length != 1 || version.Span[0] != Version))
        {
            throw new StorageException(
                StorageErrorKind.UnknownFormat, $"{database.Path} has a Raft log of a later version of this program. Run that version, export the pinset there and import it here");
        }

        return version.Found;
    }

    /// <summary>Makes the log exist.</summary>
    public static void WriteVersion(WriteBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        batch.Put(VersionKey, [Version]);
    }

    /// <summary>Adds an entry.</summary>
    public static void Write(WriteBatch batch, RaftEntryHeader header, ReadOnlySpan<byte> payload)
    {
        ArgumentNullException.ThrowIfNull(batch);
        Span<byte> value = stackalloc byte[13];
        BinaryPrimitives.WriteInt64LittleEndian(value, header.Term);
        BinaryPrimitives.WriteInt32LittleEndian(value[8..], header.PayloadBytes);
        value[12] = header.IsConfiguration ? (byte)1 : (byte)0;
        batch.Put(Key(Headers, header.Index), value);
        if (payload.Length > 0)
            batch.Put(Key(Payloads, header.Index), payload);
    }

    /// <summary>Removes the entries from one index to another, both included.</summary>
    public static void Delete(WriteBatch batch, long first, long last)
    {
        ArgumentNullException.ThrowIfNull(batch);
        batch.DeleteRange(Key(Headers, first), Key(Headers, last + 1));
        batch.DeleteRange(Key(Payloads, first), Key(Payloads, last + 1));
    }

    /// <summary>The payload of an entry, or null if the log no longer has the entry.</summary>
    public static byte[]? ReadPayload(Database database, long index)
    {
        ArgumentNullException.ThrowIfNull(database);
        return database.GetBytes(Key(Payloads, index));
    }

    /// <summary>The headers of all entries, in order.</summary>
    /// <exception cref="FormatException">An entry is missing or damaged.</exception>
    public static IReadOnlyList<RaftEntryHeader> ReadHeaders(Database database)
    {
        ArgumentNullException.ThrowIfNull(database);
        var headers = new List<RaftEntryHeader>();
        using var cursor = database.CreateCursor(CursorRange.Prefix([Log, Headers]), fillCache: false);
        while (cursor.MoveNext())
        {
            var key = cursor.Key;
            var value = cursor.Value;
            if (key.Length != 10 || value.Length != 13)
                throw new FormatException("the Raft log is damaged");
            var header = new RaftEntryHeader(
                BinaryPrimitives.ReadInt64BigEndian(key[2..]),
                BinaryPrimitives.ReadInt64LittleEndian(value),
                BinaryPrimitives.ReadInt32LittleEndian(value[8..]),
                value[12] != 0);
            if (headers.Count > 0 && header.Index != headers[^1].Index + 1)
                throw new FormatException($"the Raft log lacks the entries between {headers[^1].Index} and {header.Index}");
            headers.Add(header);
        }

        return headers;
    }

    private static byte[] Key(byte kind, long index)
    {
        var key = new byte[10];
        key[0] = Log;
        key[1] = kind;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(2), index);
        return key;
    }
}
