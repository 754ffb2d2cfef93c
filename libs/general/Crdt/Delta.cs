using System.Buffers;
using System.Text;
using Ipld;

namespace Crdt;

/// <summary>An addition: a key gets a value. Its id is that of the node that carries it, so it is not part of the element.</summary>
/// <param name="Key">Datastore key with its leading slash.</param>
/// <param name="Value">What the key gets.</param>
public readonly record struct DeltaElement(string Key, ReadOnlyMemory<byte> Value);

/// <summary>A removal of one addition of a key.</summary>
/// <param name="Key">Datastore key with its leading slash.</param>
/// <param name="Id">Id of the addition with its leading slash; other replicas compare it as text.</param>
public readonly record struct DeltaTombstone(string Key, string Id)
{
    /// <summary>The stamp of the addition's node.</summary>
    public Stamp Stamp { get; init; }

    /// <summary>A text for readers, without effect on the set. It is sent as the value, which go-ds-crdt ignores in a tombstone.</summary>
    /// <remarks>From its first NUL on, the text goes into a further field, which readers that know only the value skip.</remarks>
    public string Note { get; init; } = string.Empty;

    /// <summary>Returns the removal of a node's addition of a key.</summary>
    public static DeltaTombstone Create(string key, NodeRef node) => new(key, node.Id.ToElementId()) { Stamp = node.Stamp };
}

/// <summary>The changes of one node.</summary>
public sealed class Delta
{
    /// <summary>Maximum size of a node's delta in bytes: 1 MiB, which bitswap of every peer transfers.</summary>
    public const int MaxSize = 1 << 20;

    // Fields that go-ds-crdt passes over.
    private const int StampField = 100;
    private const int LinkStampField = 101;
    private const int NoteRestField = 102;
    private const int StampFieldSize = 3 + Stamp.Length;

    /// <summary>The stamp of the node.</summary>
    public Stamp Stamp { get; init; }

    /// <summary>The stamps of the node's links, in their order.</summary>
    public IReadOnlyList<Stamp> LinkStamps { get; init; } = [];

    /// <summary>Additions in the order of the calls.</summary>
    public IReadOnlyList<DeltaElement> Elements { get; init; } = [];

    /// <summary>Removals in the order of the calls.</summary>
    public IReadOnlyList<DeltaTombstone> Tombstones { get; init; } = [];

    /// <summary>Height of the node: at least one more than the highest of its links; the first node has 1.</summary>
    public ulong Priority { get; init; }

    /// <summary>Bytes that an addition adds to the encoding.</summary>
    public static int SizeOf(DeltaElement element) => ProtobufEncoder.SizeOfBytes(ContentSize(element.Key, null, element.Value.Length));

    /// <summary>Bytes that a removal adds to the encoding.</summary>
    public static int SizeOf(DeltaTombstone tombstone) => ProtobufEncoder.SizeOfBytes(ContentSize(tombstone));

    /// <summary>Bytes of the encoding.</summary>
    public int Size => Elements.Sum(SizeOf) + Tombstones.Sum(SizeOf) + (Priority == 0 ? 0 : 1 + Varint.Size(Priority))
        + (((Stamp.IsDefined ? 1 : 0) + LinkStamps.Count) * StampFieldSize);

    /// <summary>Writes the protobuf form, with the same fields in the same order as go-ds-crdt.</summary>
    public void WriteTo(ArrayBufferWriter<byte> output)
    {
        foreach (var element in Elements)
        {
            ProtobufEncoder.Begin(output, 1, ContentSize(element.Key, null, element.Value.Length));
            ProtobufEncoder.Text(output, 1, element.Key);
            if (!element.Value.IsEmpty) ProtobufEncoder.Bytes(output, 3, element.Value.Span);
        }
        foreach (var tombstone in Tombstones)
        {
            ProtobufEncoder.Begin(output, 2, ContentSize(tombstone));
            ProtobufEncoder.Text(output, 1, tombstone.Key);
            ProtobufEncoder.Text(output, 2, tombstone.Id);
            var (note, rest) = SplitNote(tombstone.Note);
            if (note.Length > 0) ProtobufEncoder.Text(output, 3, note);
            if (tombstone.Stamp.IsDefined) WriteStamp(output, StampField, tombstone.Stamp);
            if (rest.Length > 0) ProtobufEncoder.Text(output, NoteRestField, rest);
        }
        if (Priority != 0) ProtobufEncoder.Number(output, 3, Priority);
        if (Stamp.IsDefined) WriteStamp(output, StampField, Stamp);
        foreach (var stamp in LinkStamps) WriteStamp(output, LinkStampField, stamp);
    }

    /// <summary>Reads the protobuf form; unknown fields are passed over.</summary>
    /// <exception cref="CrdtFormatException">Not such a message.</exception>
    public static Delta Parse(ReadOnlyMemory<byte> bytes) => Parse(bytes.Span, withChanges: true);

    internal static Delta Parse(ReadOnlySpan<byte> bytes, bool withChanges)
    {
        Stamp stamp = default;
        List<Stamp> linkStamps = [];
        List<DeltaElement> elements = [];
        List<DeltaTombstone> tombstones = [];
        ulong priority = 0;
        var reader = CrdtProtobuf.Read(bytes);
        while (reader.Next())
        {
            if (withChanges && reader is { Field: 1, IsBytes: true })
            {
                var (key, _, value, _, _) = ParseElement(reader.Bytes);
                elements.Add(new DeltaElement(key, value));
            }
            else if (withChanges && reader is { Field: 2, IsBytes: true })
            {
                var (key, id, note, target, rest) = ParseElement(reader.Bytes);
                tombstones.Add(new DeltaTombstone(key, id) { Stamp = target, Note = Encoding.UTF8.GetString(note) + rest });
            }
            else if (reader is { Field: 3, WireType: ProtobufCursor.VarintType })
            {
                priority = reader.Number;
            }
            else if (reader.Field == StampField)
            {
                stamp = Stamp.FromBytes(reader.Bytes);
            }
            else if (reader.Field == LinkStampField && linkStamps.Count < DagNode.MaxLinks)
            {
                linkStamps.Add(Stamp.FromBytes(reader.Bytes));
            }
        }
        return new Delta { Elements = elements, Tombstones = tombstones, Priority = priority, Stamp = stamp, LinkStamps = linkStamps };
    }

    internal Stamp GetLinkStamp(int index) => index < LinkStamps.Count ? LinkStamps[index] : default;

    private static void WriteStamp(ArrayBufferWriter<byte> output, int field, Stamp stamp)
    {
        ProtobufEncoder.Begin(output, field, Stamp.Length);
        stamp.Write(output.GetSpan(Stamp.Length));
        output.Advance(Stamp.Length);
    }

    private static (string Key, string Id, byte[] Value, Stamp Stamp, string NoteRest) ParseElement(ReadOnlySpan<byte> bytes)
    {
        string key = "", id = "", rest = "";
        byte[] value = [];
        Stamp stamp = default;
        var reader = CrdtProtobuf.Read(bytes);
        while (reader.Next())
        {
            if (!reader.IsBytes) continue;
            if (reader.Field == 1) key = reader.Text;
            else if (reader.Field == 2) id = reader.Text;
            else if (reader.Field == 3) value = reader.Bytes.ToArray();
            else if (reader.Field == StampField) stamp = Stamp.FromBytes(reader.Bytes);
            else if (reader.Field == NoteRestField) rest = Encoding.UTF8.GetString(reader.Bytes);
        }
        return (key, id, value, stamp, rest);
    }

    private static (string Value, string Remainder) SplitNote(string note) =>
        note.IndexOf('\0', StringComparison.Ordinal) is >= 0 and var end ? (note[..end], note[end..]) : (note, "");

    private static int ContentSize(DeltaTombstone tombstone)
    {
        var (note, rest) = SplitNote(tombstone.Note);
        return ContentSize(tombstone.Key, tombstone.Id, Encoding.UTF8.GetByteCount(note)) + (tombstone.Stamp.IsDefined ? StampFieldSize : 0)
            + (rest.Length == 0 ? 0 : 1 + ProtobufEncoder.SizeOfBytes(Encoding.UTF8.GetByteCount(rest)));
    }

    private static int ContentSize(string key, string? id, int value) =>
        ProtobufEncoder.SizeOfBytes(Encoding.UTF8.GetByteCount(key))
        + (id is null ? 0 : ProtobufEncoder.SizeOfBytes(Encoding.UTF8.GetByteCount(id)))
        + (value == 0 ? 0 : ProtobufEncoder.SizeOfBytes(value));
}
