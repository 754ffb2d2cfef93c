using System.Buffers;
using System.Text.Unicode;
using Ipld;

namespace Crdt.States;

/// <summary>An entry with the row of its key.</summary>
internal sealed record StateEntry(byte[] Row, KeyEntry Entry)
{
    public EntryPlace Place => new(Row, Entry.Node.Id);

    /// <summary>Returns a replica's entries after a place, in order.</summary>
    public static IEnumerable<StateEntry> ReadAfter(ICrdtTransaction store, EntryPlace after)
    {
        var prefix = CrdtKeys.KeyRecords.ToArray();
        foreach (var (row, bytes) in store.Scan(prefix, after.Row.Length > 0 ? after.Row : prefix))
        {
            var isBegun = row.AsSpan().SequenceEqual(after.Row);
            foreach (var entry in KeyRecord.Parse(store, row, bytes).GetEntries(isBegun ? after.Node : default))
            {
                if (!isBegun || entry.Node.Id > after.Node)
                    yield return new(row, entry);
            }
        }
    }

    /// <summary>Cuts entries into parts of about a size. Those of a key stay together up to twice that size.</summary>
    public static IEnumerable<(List<StateEntry> Entries, bool HasMore)> Split(IEnumerable<StateEntry> entries, int maxBytes)
    {
        var (part, bytes) = (new List<StateEntry>(), 0L);
        foreach (var next in entries)
        {
            if (bytes >= maxBytes && (bytes >= 2L * maxBytes || !next.Place.HasSameKey(part[^1].Place)))
            {
                yield return (part, true);
                (part, bytes) = ([], 0);
            }

            part.Add(next);
            bytes += next.Row.Length + NodeRef.MaxLength + (next.Entry.Value?.Length ?? 0) + (next.Entry.Greatest?.Length ?? 0);
        }

        yield return (part, false);
    }

    public static byte[] ToPage(List<StateEntry> entries)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (var (row, entry) in entries)
        {
            ProtobufEncoder.Bytes(output, 1, row.AsSpan(1));
            ProtobufEncoder.Bytes(output, 2, entry.Encode());
        }

        return [(byte)PageKind.Entries, .. output.WrittenSpan];
    }

    public static List<StateEntry> ParsePage(ReadOnlySpan<byte> page)
    {
        List<StateEntry> entries = [];
        for (var reader = CrdtProtobuf.Read(page[1..]); reader.Next();)
        {
            var key = reader.Bytes;
            if (reader.Field != 1 || !Utf8.IsValid(key) || !reader.Next() || reader.Field != 2)
                throw new CrdtFormatException("a page of entries is malformed");
            entries.Add(new([.. CrdtKeys.KeyRecords, .. key], KeyEntry.Parse(reader.Bytes)));
        }

        return entries;
    }
}
