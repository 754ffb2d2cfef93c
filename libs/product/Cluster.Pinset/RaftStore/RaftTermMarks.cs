using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Pinset.RaftStore;

/// <summary>
/// The random numbers with which leaders have begun their terms. Raft takes entries with the same index and term for equal, but a member
/// whose data is restored from an older copy forgets its votes, so that two leaders can have the same term. Their marks still differ, and
/// outlast the entries. A mark is stored like a <see cref="RaftIdentity"/>, so earlier versions keep it and pass it on. Immutable.
/// </summary>
public sealed class RaftTermMarks
{
    /// <summary>The number of marks that are kept. A member that has missed more elections cannot be compared.</summary>
    public const int MaxCount = 4096;

    /// <summary>The marks in the order of the log. A write has the mark as its session, and the index of its entry as its number.</summary>
    private readonly ImmutableList<RaftWriteId> _marks;

    private RaftTermMarks(IEnumerable<RaftWriteId> marks) => _marks = [.. marks.OrderBy(static mark => mark.Number)];

    private static ReadOnlySpan<byte> OriginPrefix => [0, 12, (byte)'t', (byte)'e', (byte)'r', (byte)'m'];

    /// <summary>Reads the marks of a pinset.</summary>
    public static RaftTermMarks Read(PinStore store)
    {
        using var snapshot = store.CreateSnapshot();
        return FromWrites(RaftStateRows.ReadLastWrites(snapshot));
    }

    /// <summary>Returns the marks among the last writes of a pinset.</summary>
    public static RaftTermMarks FromWrites(IEnumerable<KeyValuePair<PeerId, RaftWriteId>> lastWrites) =>
        new(lastWrites.Where(static write => IsMark(write.Key)).Select(static write => write.Value));

    /// <summary>Returns whether the origin of a write stands for a mark.</summary>
    public static bool IsMark(PeerId origin) => origin.Bytes.StartsWith(OriginPrefix);

    /// <summary>Creates the write of a new mark for the entry at an index.</summary>
    public static (PeerId Origin, RaftWriteId Write) CreateWrite(long index)
    {
        var mark = Math.Max(1, BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(ulong))));
        return (GetOrigin((ulong)index), new RaftWriteId(mark, (ulong)index));
    }

    /// <summary>Returns the last mark at or before an index.</summary>
    /// <returns>0 if the log had no mark until then; null if that mark is forgotten.</returns>
    public ulong? GetAt(long index)
    {
        var mark = _marks.FindLast(mark => mark.Number <= (ulong)index).Session;
        return mark == 0 && _marks.Count >= MaxCount ? null : mark;
    }

    /// <summary>Returns whether two pinsets come from different logs, given an index that both have applied.</summary>
    public bool DiffersFrom(RaftTermMarks other, long index) =>
        (GetAt(index), other.GetAt(index)) is ({ } own, { } others) && own != others;

    /// <summary>Adds the marks among new writes, and deletes the rows of the oldest ones beyond <see cref="MaxCount"/>.</summary>
    public RaftTermMarks Add(IEnumerable<KeyValuePair<PeerId, RaftWriteId>> writes, WriteBatch batch, byte prefix)
    {
        var all = _marks.AddRange(FromWrites(writes)._marks);
        foreach (var forgotten in all.SkipLast(MaxCount))
            RaftStateRows.DeleteLastWrite(batch, prefix, GetOrigin(forgotten.Number));
        return all.Count == _marks.Count ? this : new(all.TakeLast(MaxCount));
    }

    private static PeerId GetOrigin(ulong index)
    {
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(number, index);
        return PeerId.FromBytes([.. OriginPrefix, .. number]);
    }
}
