using System.Buffers.Binary;
using Cluster.Pinset.Keys;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Numbers of the requests of the Pinning Service API.</summary>
/// <param name="Requests">All requests.</param>
/// <param name="Contents">Pins that have requests.</param>
/// <param name="Unpinned">Requests whose content is not pinned.</param>
public readonly record struct RequestTotals(long Requests, long Contents, long Unpinned)
{
    // Versions that keep no index of owners write the three numbers without the last byte. Those without tallies write 2, and
    // those without shared charges 3.
    private const int Size = 25;
    private const byte OwnerIndexVersion = 4;

    internal static bool IsFromOlderVersion(Database database, byte generation) =>
        database.GetBytes([(byte)(StateKeys.Generation0 + generation), RequestKeys.Totals]) is { } row
        && (row.Length < Size || row[Size - 1] != OwnerIndexVersion);

    internal static RequestTotals Read(Database database, byte generation, Snapshot? snapshot = null)
    {
        ReadOnlySpan<byte> key = [(byte)(StateKeys.Generation0 + generation), RequestKeys.Totals];
        using var value = snapshot is null ? database.Get(key) : database.Get(key, snapshot);
        if (!value.Found)
            return default;
        return new(
            BinaryPrimitives.ReadInt64LittleEndian(value.Span),
            BinaryPrimitives.ReadInt64LittleEndian(value.Span[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(value.Span[16..]));
    }

    internal void Write(WriteBatch batch, byte generation)
    {
        Span<byte> value = stackalloc byte[Size];
        BinaryPrimitives.WriteInt64LittleEndian(value, Requests);
        BinaryPrimitives.WriteInt64LittleEndian(value[8..], Contents);
        BinaryPrimitives.WriteInt64LittleEndian(value[16..], Unpinned);
        value[Size - 1] = OwnerIndexVersion;
        batch.Put([(byte)(StateKeys.Generation0 + generation), RequestKeys.Totals], value);
    }
}
