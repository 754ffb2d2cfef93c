using System.Text;
using Ipld.Hashing;

namespace Ipld;

/// <summary>
/// Entries of a directory and their blocks: one block while small; a HAMT (murmur3) from the entry on that passes a limit of its shape.
/// </summary>
internal sealed partial class DirectoryNode
{
    private const int EmptyBlockSize = 4;

    private readonly DagShape _shape;
    private readonly int _slotBits;
    private readonly CidPrefix _prefix;
    private readonly Dictionary<string, DagPbLink> _entries = new(StringComparer.Ordinal);
    private long _estimate;
    private bool _sharded;

    /// <exception cref="MultihashException">The hash function cannot be computed.</exception>
    public DirectoryNode(CidPrefix prefix, DagShape shape)
    {
        MultihashSum.EnsureSupported(prefix.HashCode);
        _prefix = prefix;
        _shape = shape;
        _slotBits = int.Log2(shape.HamtFanout);
        _estimate = shape.MeasuresBlocks ? EmptyBlockSize : 0;
    }

    /// <summary>The mode and the time in the root block.</summary>
    public EntryAttributes Attributes
    {
        get;
        set
        {
            _estimate += Measure(value) - Measure(field);
            field = value;
        }
    }

    public bool Contains(string name) => _entries.ContainsKey(name);

    /// <summary>Adds an entry or replaces the one of that name.</summary>
    public void Set(string name, Cid cid, ulong cumulativeSize)
    {
        var link = new DagPbLink(cid, name, cumulativeSize);
        if (_entries.TryGetValue(name, out var old))
        {
            _estimate -= Measure(old);
        }

        _estimate += Measure(link);
        _entries[name] = link;
        // An import replaces entries by ones of like size and removes none, so only ChooseForm ends the sharding.
        _sharded |= ExceedsBlock(_estimate, _entries.Count);
    }

    /// <summary>Names in the order of the links: by name, or by hash where sharded.</summary>
    public IEnumerable<string> Names()
    {
        if (!_sharded)
        {
            return Sorted().Select(link => link.Name);
        }

        var entries = Hashed();
        Array.Sort(entries, static (a, b) => a.Hash.CompareTo(b.Hash));
        return entries.Select(entry => entry.Link.Name);
    }

    /// <summary>The directory's blocks as of now, its root last.</summary>
    /// <exception cref="CidFormatException">The prefix cannot name a directory (version 0 with another hash).</exception>
    public List<IpldBlock> Encode()
    {
        var encoded = new List<IpldBlock>();
        if (_sharded)
        {
            HashedEntry[] entries =
                [.. Hashed(), .. _unread.Select(static table => new HashedEntry(table.Key.Hash, table.Value, table.Key.Depth))];
            Array.Sort(entries, static (a, b) => a.Hash.CompareTo(b.Hash));
            EncodeShard(entries, 0, encoded);
        }
        else
        {
            Add(Sorted(), Attributes.ApplyTo(new UnixFsNode { Type = UnixFsType.Directory }), encoded);
        }

        return encoded;
    }

    // One slot table: entries sorted by hash, alike in the bits above this depth. A slot with one entry holds it,
    // a slot with more holds a table of the next depth. A stored table that was not read stays at its depth.
    private DagPbLink EncodeShard(ReadOnlySpan<HashedEntry> entries, int depth, List<IpldBlock> encoded)
    {
        if ((depth + 1) * _slotBits > 64)
        {
            throw new ImportException("sharded directory too deep");
        }

        var bits = new byte[_shape.HamtFanout / 8];
        var links = new List<DagPbLink>();
        while (!entries.IsEmpty)
        {
            var slot = Slot(entries[0].Hash, depth);
            var count = 1;
            while (count < entries.Length && Slot(entries[count].Hash, depth) == slot)
            {
                count++;
            }

            bits[^((slot / 8) + 1)] |= (byte)(1 << (slot % 8));
            links.Add(count == 1 && entries[0].TableDepth <= depth + 1
                ? entries[0].Link with { NameBytes = SlotName(slot, entries[0].Link.NameBytes.Span) }
                : EncodeShard(entries[..count], depth + 1, encoded) with { NameBytes = SlotName(slot, []) });
            entries = entries[count..];
        }

        var used = bits.AsMemory(bits.AsSpan().IndexOfAnyExcept((byte)0));
        var table = new UnixFsNode { Type = UnixFsType.HamtShard, Data = used, HashType = MultihashCode.Murmur3, Fanout = (ulong)_shape.HamtFanout };
        return Add(links, depth == 0 ? Attributes.ApplyTo(table) : table, encoded);
    }

    private DagPbLink Add(IReadOnlyList<DagPbLink> links, UnixFsNode data, List<IpldBlock> encoded)
    {
        var block = DagPbNode.Encode(links, data.Encode(), _shape.WritesDataFirst);
        var cid = _prefix.Sum(Multicodec.DagPb, block);
        var cumulativeSize = DagPbNode.CumulativeSize(block.Length, links);
        encoded.Add(new IpldBlock(cid, block, cumulativeSize));
        return new DagPbLink(cid, ReadOnlyMemory<byte>.Empty, cumulativeSize);
    }

    private List<DagPbLink> Sorted()
    {
        var links = _entries.Values.ToList();
        links.Sort(static (a, b) => a.NameBytes.Span.SequenceCompareTo(b.NameBytes.Span));
        return links;
    }

    private HashedEntry[] Hashed() => [.. _entries.Values.Select(link => new HashedEntry(Murmur3.Hash(link.NameBytes.Span), link))];

    private bool ExceedsBlock(long bytes, long entries) =>
        bytes > _shape.MaxDirectoryBytes || (_shape.MaxDirectoryLinks > 0 && entries > _shape.MaxDirectoryLinks);

    private int Measure(DagPbLink link) => _shape.MeasuresBlocks
        ? ProtobufWriter.BytesSize(ProtobufWriter.BytesSize(link.Cid.Bytes.Length) + ProtobufWriter.BytesSize(link.NameBytes.Length) + ProtobufWriter.VarintSize(link.Size))
        : link.NameBytes.Length + link.Cid.Bytes.Length;

    private int Measure(EntryAttributes attributes) => _shape.MeasuresBlocks && !attributes.IsEmpty
        ? ProtobufWriter.BytesSize(attributes.ApplyTo(new() { Type = UnixFsType.Directory }).Encode().Length) - EmptyBlockSize
        : 0;

    private int Slot(ulong hash, int depth) => (int)(hash >> (64 - (_slotBits * (depth + 1)))) & (_shape.HamtFanout - 1);

    // The slot has as many hexadecimal digits as the highest one.
    private byte[] SlotName(int slot, ReadOnlySpan<byte> name) =>
        [.. Encoding.ASCII.GetBytes(slot.ToString("X", null).PadLeft((_slotBits + 3) / 4, '0')), .. name];

    private readonly record struct HashedEntry(ulong Hash, DagPbLink Link, int TableDepth = 0);
}
