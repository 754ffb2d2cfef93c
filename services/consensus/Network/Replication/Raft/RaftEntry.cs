using System.Buffers;
using System.Buffers.Binary;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Records;
using Cluster.Pinset.RaftStore;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// One write of a peer as an entry of the Raft log: who wrote it, a number by which a repeated one is recognized, and the operations in order.
/// </summary>
/// <param name="Origin">The peer that accepted the operations.</param>
/// <param name="Id">Its number for the write.</param>
/// <param name="Operations">The operations.</param>
public sealed record RaftEntry(PeerId Origin, RaftWriteId Id, IReadOnlyList<StateOperation> Operations)
{
    private const byte Version = 1;

    /// <summary>Encodes an operation; the caller's thread does this, so that the one that writes need not.</summary>
    public static byte[] Encode(StateOperation operation)
    {
        switch (operation.Kind)
        {
            case StateOperationKind.Pin when operation.Join != ClaimJoin.None:
                return [(byte)StateOperationKind.JoiningPin, (byte)operation.Join, .. PinRecord.ToBytes(operation.Pin!)];
            case StateOperationKind.Pin or StateOperationKind.Strengthen or StateOperationKind.FailRequest:
                return [(byte)operation.Kind, .. PinRecord.ToBytes(operation.Pin!)];
            case StateOperationKind.Unpin:
                return [(byte)StateOperationKind.Unpin, .. operation.Cid.Bytes];
            case StateOperationKind.Review or StateOperationKind.Expire:
                var bytes = new byte[17 + operation.Cid.Bytes.Length];
                bytes[0] = (byte)operation.Kind;
                BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(1), operation.Time.UnixSeconds);
                BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(9), operation.Time.Nanosecond);
                operation.Cid.Bytes.CopyTo(bytes.AsSpan(17));
                return bytes;
            case StateOperationKind.Reallocate or StateOperationKind.Recompute:
                return [(byte)operation.Kind, .. operation.Change!.ToBytes()];
            case StateOperationKind.UseClaims:
                return [(byte)operation.Kind];
            default:
                throw OperationKinds.CreateUnknownError(operation.Kind);
        }
    }

    /// <summary>Joins encoded operations into an entry.</summary>
    public static byte[] Join(in PeerId origin, RaftWriteId id, IReadOnlyCollection<ReadOnlyMemory<byte>> operations)
    {
        var entry = new byte[HeaderSize(origin) + operations.Sum(static operation => 4 + operation.Length)];
        entry[0] = Version;
        BinaryPrimitives.WriteUInt64LittleEndian(entry.AsSpan(1), id.Session);
        BinaryPrimitives.WriteUInt64LittleEndian(entry.AsSpan(9), id.Number);
        entry[17] = (byte)origin.Bytes.Length;
        origin.Bytes.CopyTo(entry.AsSpan(18));
        var at = HeaderSize(origin);
        foreach (var operation in operations)
        {
            BinaryPrimitives.WriteInt32LittleEndian(entry.AsSpan(at), operation.Length);
            operation.Span.CopyTo(entry.AsSpan(at + 4));
            at += 4 + operation.Length;
        }

        return entry;
    }

    /// <summary>Reads an entry.</summary>
    /// <exception cref="FormatException">The bytes are damaged, or of a later version.</exception>
    public static RaftEntry Parse(ReadOnlySequence<byte> entry) => Parse(entry.IsSingleSegment ? entry.FirstSpan : entry.ToArray());

    /// <inheritdoc cref="Parse(ReadOnlySequence{byte})"/>
    public static RaftEntry Parse(ReadOnlySpan<byte> entry)
    {
        var (origin, id) = ParseHeader(entry);
        var operations = new List<StateOperation>();
        for (var rest = entry[(18 + entry[17])..]; rest.Length > 0;)
        {
            if (rest.Length < 5 || BinaryPrimitives.ReadInt32LittleEndian(rest) is var length && (length < 1 || length > rest.Length - 4))
                throw new FormatException("an operation in the Raft log is cut off");
            operations.Add(Decode(rest.Slice(4, length)));
            rest = rest[(4 + length)..];
        }

        OperationMarks.Resolve(operations);
        return new RaftEntry(origin, id, operations);
    }

    /// <summary>Reads who wrote an entry, and its number.</summary>
    /// <exception cref="FormatException">The bytes are damaged, or of a later version.</exception>
    public static (PeerId Origin, RaftWriteId Id) ParseHeader(ReadOnlySpan<byte> entry)
    {
        if (entry.Length < 18 || entry[0] != Version)
            throw new FormatException(entry.Length < 18 ? "an entry of the Raft log is too short" : $"version {entry[0]} of Raft entries is not known to this program");
        if (entry.Length < 18 + entry[17] || !PeerId.TryFromBytes(entry.Slice(18, entry[17]), out var origin, out _))
            throw new FormatException("an entry of the Raft log names no peer");
        return (origin, new RaftWriteId(BinaryPrimitives.ReadUInt64LittleEndian(entry[1..]), BinaryPrimitives.ReadUInt64LittleEndian(entry[9..])));
    }

    private static int HeaderSize(in PeerId origin) => 18 + origin.Bytes.Length;

    private static StateOperation Decode(ReadOnlySpan<byte> operation)
    {
        try
        {
            switch ((StateOperationKind)operation[0])
            {
                case StateOperationKind.Pin or StateOperationKind.Strengthen or StateOperationKind.FailRequest:
                    var pin = PinRecord.Read(operation[1..]);
                    return pin.Cid.IsDefined ? new((StateOperationKind)operation[0], pin.Cid, pin) : throw new FormatException("a pin in the Raft log has no CID");
                case StateOperationKind.JoiningPin when (ClaimJoin)operation[1] is ClaimJoin.Relabeling or ClaimJoin.Borrowing:
                    return Decode([(byte)StateOperationKind.Pin, .. operation[2..]]) with { Join = (ClaimJoin)operation[1] };
                case StateOperationKind.Unpin:
                    return StateOperation.Remove(Cid.FromBytes(operation[1..]));
                case StateOperationKind.Review or StateOperationKind.Expire when operation.Length > 17:
                    var time = GoTime.FromUnix(BinaryPrimitives.ReadInt64LittleEndian(operation[1..]), BinaryPrimitives.ReadInt64LittleEndian(operation[9..]));
                    var cid = Cid.FromBytes(operation[17..]);
                    return operation[0] == (byte)StateOperationKind.Review ? StateOperation.Review(cid, time) : StateOperation.Expire(cid, time);
                case StateOperationKind.Recompute:
                    return StateOperation.Recompute(AllocationChange.Parse(operation[1..]));
                case StateOperationKind.UseClaims:
                    return StateOperation.UseClaims;
                case StateOperationKind.Reallocate:
                    return StateOperation.Reallocate(AllocationChange.Parse(operation[1..]));
                default:
                    throw new FormatException($"operation {operation[0]} in the Raft log is not known to this program");
            }
        }
        catch (Exception e) when (e is ArgumentException or OverflowException or IndexOutOfRangeException)
        {
            throw new FormatException($"an operation in the Raft log is damaged: {e.Message}", e);
        }
    }
}
