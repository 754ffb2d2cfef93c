using System.Buffers;
using Ipld;

namespace Crdt.States;

/// <summary>The seen set in a state: ranges of stamps (field 1), and the marks of tips and of nodes without a stamp (field 2).</summary>
internal static class SeenPageCodec
{
    public static IEnumerable<byte[]> ReadPages(ICrdtTransaction store, Frontier frontier, int maxBytes)
    {
        var writers = store.Scan(CrdtKeys.Writers.ToArray()).Select(static row => (1, (byte[])[.. row.Key.AsSpan(1), .. row.Value]));
        var marks = store.Scan(CrdtKeys.Marks.ToArray()).Where(static row => row.Value.Length == 0).Select(static row => (2, row.Key[1..]));
        var output = new ArrayBufferWriter<byte>();
        foreach (var (field, bytes) in writers.Concat(marks).Concat(frontier.Tips.Select(static tip => (2, tip.Node.ToBytes()))))
        {
            ProtobufEncoder.Bytes(output, field, bytes);
            if (output.WrittenCount < maxBytes)
                continue;
            yield return [(byte)PageKind.Seen, .. output.WrittenSpan];
            output.ResetWrittenCount();
        }

        yield return [(byte)PageKind.Seen, .. output.WrittenSpan];
    }

    /// <summary>Adds a page to the seen set whose keys have a prefix.</summary>
    public static void Apply(ICrdtTransaction transaction, ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> page)
    {
        for (var reader = CrdtProtobuf.Read(page[1..]); reader.Next();)
        {
            if (reader.Field == 1 && reader.Bytes.Length > Stamp.WriterLength)
            {
                byte[] row = [.. prefix, .. CrdtKeys.Writers, .. reader.Bytes[..Stamp.WriterLength]];
                SeenSet.AddRanges(transaction, row, [.. CounterRanges.Parse(reader.Bytes[Stamp.WriterLength..])]);
            }
            else
            {
                var node = NodeRef.Parse(reader.Bytes);
                transaction.Put([.. prefix, .. CrdtKeys.Processed(node.Id)], node.Stamp.ToBytes());
            }
        }
    }
}
