using System.Buffers.Binary;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The number of a user's requests, and the sum of their sizes as far as the local peer knows them.</summary>
public readonly record struct OwnerUsage(long Pins, long Bytes)
{
    public OwnerUsage Add(long pins, long bytes) => new(Pins + pins, Bytes + bytes);

    internal static OwnerUsage Read(Database database, byte generation, string owner, Snapshot? snapshot = null)
    {
        using var row = database.Get(OwnerKeys.GetUsage(generation, owner), snapshot);
        return row.Found
            ? new(BinaryPrimitives.ReadInt64LittleEndian(row.Span), BinaryPrimitives.ReadInt64LittleEndian(row.Span[8..]))
            : default;
    }

    internal void Write(WriteBatch batch, byte generation, string owner)
    {
        Span<byte> row = stackalloc byte[16];
        BinaryPrimitives.WriteInt64LittleEndian(row, Pins);
        BinaryPrimitives.WriteInt64LittleEndian(row[8..], Bytes);
        if (Pins == 0)
            batch.Delete(OwnerKeys.GetUsage(generation, owner));
        else
            batch.Put(OwnerKeys.GetUsage(generation, owner), row);
    }
}
