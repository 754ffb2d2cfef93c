using System.Buffers;
using Ipld;

namespace Crdt;

/// <summary>A node of the DAG: a delta, and links to the heads that its author had.</summary>
public sealed class DagNode
{
    /// <summary>Maximum number of links. go-ds-crdt has no limit; without one, a single node could cause endless fetching.</summary>
    public const int MaxLinks = 4096;

    // Empty Name (2) and zero Tsize (3) of a link are written: strict dag-pb decoders require them.
    private static ReadOnlySpan<byte> LinkTail => [0x12, 0x00, 0x18, 0x00];

    /// <summary>Links, ascending by CID.</summary>
    public required IReadOnlyList<BlockId> Links { get; init; }

    /// <summary>The changes of the node.</summary>
    public required Delta Delta { get; init; }

    /// <summary>The bytes of the node: links first, then data.</summary>
    public byte[] Encode()
    {
        var output = new ArrayBufferWriter<byte>(Links.Count * 46 + Delta.Size + 8);
        Span<byte> cid = stackalloc byte[BlockId.CidLength];
        foreach (var link in Links.Order())
        {
            ProtobufEncoder.Begin(output, 2, ProtobufEncoder.SizeOfBytes(BlockId.CidLength) + LinkTail.Length);
            link.WriteCid(cid);
            ProtobufEncoder.Bytes(output, 1, cid);
            output.Write(LinkTail);
        }
        ProtobufEncoder.Begin(output, 1, Delta.Size);
        Delta.WriteTo(output);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Reads the bytes of a node.</summary>
    /// <exception cref="CrdtFormatException">Not a node: no dag-pb, a link of another kind, too many links, no delta.</exception>
    public static DagNode Parse(ReadOnlyMemory<byte> bytes)
    {
        List<BlockId> links = [];
        ReadOnlyMemory<byte> data = default;
        var reader = CrdtProtobuf.Read(bytes.Span);
        while (reader.Next())
        {
            if (reader is { Field: 1, IsBytes: true })
            {
                data = reader.Bytes.ToArray();
            }
            else if (reader is { Field: 2, IsBytes: true })
            {
                if (links.Count == MaxLinks) throw new CrdtFormatException($"a node has more than {MaxLinks} links");
                links.Add(ParseLink(reader.Bytes));
            }
        }
        return new DagNode { Links = links, Delta = Delta.Parse(data) };
    }

    /// <summary>Parses only the links, for prefetching.</summary>
    /// <exception cref="CrdtFormatException">As for <see cref="Parse"/>, except for errors in the delta.</exception>
    public static IReadOnlyList<BlockId> ParseLinks(ReadOnlySpan<byte> bytes)
    {
        List<BlockId> links = [];
        var reader = CrdtProtobuf.Read(bytes);
        while (reader.Next())
        {
            if (reader is not { Field: 2, IsBytes: true }) continue;
            if (links.Count == MaxLinks) throw new CrdtFormatException($"a node has more than {MaxLinks} links");
            links.Add(ParseLink(reader.Bytes));
        }
        return links;
    }

    private static BlockId ParseLink(ReadOnlySpan<byte> bytes)
    {
        var reader = CrdtProtobuf.Read(bytes);
        while (reader.Next())
            if (reader is { Field: 1, IsBytes: true }) return BlockId.FromCid(reader.Bytes);
        throw new CrdtFormatException("a link without a CID");
    }
}
