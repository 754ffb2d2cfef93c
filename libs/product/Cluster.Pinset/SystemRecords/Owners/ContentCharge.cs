using System.Buffers.Binary;
using System.Text;
using Cluster.Pinset.Keys;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The bytes that one user pays for one content, however many requests the user has for it.</summary>
/// <param name="Requests">The number of those requests, hidden ones included.</param>
/// <param name="UploadedBytes">The most that the user has uploaded for it. No measurement takes the charge below that.</param>
/// <param name="Bytes">The bytes that count against the quota.</param>
public readonly record struct ContentCharge(long Requests, long UploadedBytes, long Bytes)
{
    internal static ContentCharge Read(Database database, byte generation, Cid content, string owner, Snapshot? snapshot = null)
    {
        using var row = database.Get(GetKey(new KeyBuilder(), generation, content, owner), snapshot);
        return row.Found ? Parse(row.Span) : default;
    }

    internal static ContentCharge Parse(ReadOnlySpan<byte> row) => new(
        BinaryPrimitives.ReadInt64LittleEndian(row),
        BinaryPrimitives.ReadInt64LittleEndian(row[8..]),
        BinaryPrimitives.ReadInt64LittleEndian(row[16..]));

    internal static ReadOnlySpan<byte> GetKey(KeyBuilder key, byte generation, Cid content, string owner) =>
        key.BeginCharges(generation, content).Add(Encoding.UTF8.GetBytes(owner)).Span;

    internal void Write(WriteBatch batch, ReadOnlySpan<byte> key)
    {
        Span<byte> row = stackalloc byte[24];
        BinaryPrimitives.WriteInt64LittleEndian(row, Requests);
        BinaryPrimitives.WriteInt64LittleEndian(row[8..], UploadedBytes);
        BinaryPrimitives.WriteInt64LittleEndian(row[16..], Bytes);
        if (Requests == 0)
            batch.Delete(key);
        else
            batch.Put(key, row);
    }
}
