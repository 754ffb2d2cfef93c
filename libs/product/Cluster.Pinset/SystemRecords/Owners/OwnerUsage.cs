using System.Buffers.Binary;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The part of a quota that a user takes, as far as the local peer knows the sizes.</summary>
/// <param name="Pins">The number of the user's requests that are not hidden.</param>
/// <param name="Bytes">The sum of the sizes of the distinct contents that the user's requests keep.</param>
/// <param name="Hidden">The number of hidden requests that keep replaced versions.</param>
public readonly record struct OwnerUsage(long Pins, long Bytes, long Hidden = 0)
{
    public OwnerUsage Add(long pins, long bytes, long hidden = 0) => new(Pins + pins, Bytes + bytes, Hidden + hidden);

    internal static OwnerUsage Read(Database database, byte generation, string owner, Snapshot? snapshot = null)
    {
        using var row = database.Get(OwnerKeys.GetUsage(generation, owner), snapshot);
        if (!row.Found)
            return default;

        // Older versions know no hidden requests.
        var hidden = row.Span.Length > 16 ? BinaryPrimitives.ReadInt64LittleEndian(row.Span[16..]) : 0;
        return new(BinaryPrimitives.ReadInt64LittleEndian(row.Span), BinaryPrimitives.ReadInt64LittleEndian(row.Span[8..]), hidden);
    }

    internal void Write(WriteBatch batch, byte generation, string owner)
    {
        Span<byte> row = stackalloc byte[24];
        BinaryPrimitives.WriteInt64LittleEndian(row, Pins);
        BinaryPrimitives.WriteInt64LittleEndian(row[8..], Bytes);
        BinaryPrimitives.WriteInt64LittleEndian(row[16..], Hidden);
        if (Pins + Hidden == 0 && Bytes <= 0)
            batch.Delete(OwnerKeys.GetUsage(generation, owner));
        else
            batch.Put(OwnerKeys.GetUsage(generation, owner), row);
    }
}
