using System.Buffers.Binary;
using System.Text;

namespace Cluster.Pinset.Journal;

/// <summary>A row of the journal: run and ticks, then for each entry kind, sequence, and body, owner and reason with lengths.</summary>
internal static class JournalRowCodec
{
    internal const int HeaderBytes = 16;

    internal static int GetSize(in JournalEntry entry) => 1 + sizeof(ulong) + (3 * sizeof(int))
        + entry.Body.Length + Encoding.UTF8.GetByteCount(entry.Owner) + Encoding.UTF8.GetByteCount(entry.Reason);

    internal static ulong ReadRun(ReadOnlySpan<byte> row) => BinaryPrimitives.ReadUInt64LittleEndian(row);

    internal static void Write(Span<byte> row, ulong run, DateTimeOffset time, ReadOnlySpan<JournalEntry> entries)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(row, run);
        BinaryPrimitives.WriteInt64LittleEndian(row[8..], time.UtcTicks);
        row = row[HeaderBytes..];
        foreach (ref readonly var entry in entries)
        {
            row[0] = (byte)entry.Kind;
            BinaryPrimitives.WriteUInt64LittleEndian(row[1..], entry.Sequence);
            row = row[(1 + sizeof(ulong))..];
            entry.Body.Span.CopyTo(row[sizeof(int)..]);
            row = EndField(row, entry.Body.Length);
            row = EndField(row, Encoding.UTF8.GetBytes(entry.Owner, row[sizeof(int)..]));
            row = EndField(row, Encoding.UTF8.GetBytes(entry.Reason, row[sizeof(int)..]));
        }
    }

    /// <summary>Reads the entries of the row that ends at an offset.</summary>
    internal static IEnumerable<JournalEntry> Read(byte[] row, ulong end)
    {
        var time = new DateTimeOffset(BinaryPrimitives.ReadInt64LittleEndian(row.AsSpan(8)), TimeSpan.Zero);
        ReadOnlyMemory<byte> rest = row.AsMemory(HeaderBytes);
        while (!rest.IsEmpty)
        {
            var (kind, sequence) = ((JournalKind)rest.Span[0], BinaryPrimitives.ReadUInt64LittleEndian(rest.Span[1..]));
            rest = rest[(1 + sizeof(ulong))..];
            yield return new(kind, TakeField(), Encoding.UTF8.GetString(TakeField().Span), Encoding.UTF8.GetString(TakeField().Span))
            {
                Sequence = sequence,
                Position = new(end - (ulong)rest.Length, ReadRun(row)),
                Time = time,
            };
        }

        ReadOnlyMemory<byte> TakeField()
        {
            var field = rest.Slice(sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(rest.Span));
            rest = rest[(sizeof(int) + field.Length)..];
            return field;
        }
    }

    private static Span<byte> EndField(Span<byte> field, int length)
    {
        BinaryPrimitives.WriteInt32LittleEndian(field, length);
        return field[(sizeof(int) + length)..];
    }
}
