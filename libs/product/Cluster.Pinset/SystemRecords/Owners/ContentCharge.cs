using System.Buffers.Binary;
using System.Text;
using Cluster.Model.PinningService;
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
    private const int PlainRowBytes = 24;

    /// <summary>The contents with which this one shares its charge; null if there are none.</summary>
    public Lineage? Lineage { get; init; }

    /// <summary>The bytes that do not count, because the user pays for them with an ancestor.</summary>
    public long SharedBytes { get; init; }

    /// <summary>The last comparison with an ancestor; null if there was none. <see cref="Lineage"/> includes a final one.</summary>
    public Comparison? Comparison { get; init; }

    /// <summary>The size of the content, as far as it is known.</summary>
    public long WholeBytes => Bytes + SharedBytes;

    public long Generation => Lineage?.Generation ?? 0;

    internal static ContentCharge Read(Database database, byte generation, Cid content, string owner, Snapshot? snapshot = null)
    {
        using var row = database.Get(GetKey(new KeyBuilder(), generation, content, owner), snapshot);
        return row.Found ? Parse(row.Span) : default;
    }

    internal static ContentCharge Parse(ReadOnlySpan<byte> row)
    {
        var charge = new ContentCharge(
            BinaryPrimitives.ReadInt64LittleEndian(row),
            BinaryPrimitives.ReadInt64LittleEndian(row[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(row[16..]));
        if (row.Length <= PlainRowBytes)
            return charge;
        var texts = Encoding.ASCII.GetString(row[(PlainRowBytes + sizeof(long))..]).Split('|');
        return charge with
        {
            SharedBytes = BinaryPrimitives.ReadInt64LittleEndian(row[PlainRowBytes..]),
            Lineage = Lineage.Parse(texts[0]),
            Comparison = texts is [_, var compared] ? SystemRecords.Comparison.Parse(compared) : null,
        };
    }

    internal static ReadOnlySpan<byte> GetKey(KeyBuilder key, byte generation, Cid content, string owner) =>
        key.BeginCharges(generation, content).Add(Encoding.UTF8.GetBytes(owner)).Span;

    internal void Write(WriteBatch batch, ReadOnlySpan<byte> key)
    {
        Span<byte> row = stackalloc byte[PlainRowBytes + sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(row, Requests);
        BinaryPrimitives.WriteInt64LittleEndian(row[8..], UploadedBytes);
        BinaryPrimitives.WriteInt64LittleEndian(row[16..], Bytes);
        BinaryPrimitives.WriteInt64LittleEndian(row[PlainRowBytes..], SharedBytes);
        if (Requests == 0)
            batch.Delete(key);
        else if (Lineage is null)
            batch.Put(key, row[..PlainRowBytes]);
        else
            batch.Put(key, [.. row, .. Encoding.ASCII.GetBytes(Comparison is { } last ? $"{Lineage}|{last.Format()}" : $"{Lineage}")]);
    }
}
