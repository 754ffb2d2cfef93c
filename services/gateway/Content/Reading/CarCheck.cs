using System.Buffers.Binary;
using Ipld;

namespace Cluster.Gateway.Content.Reading;

/// <summary>
/// Tells whether a CAR has all blocks that its request selects, because Kubo ends one without an error at a block that it cannot read.
/// Each block must come after one that links to it. No I/O. Not thread-safe.
/// </summary>
/// <remarks>
/// A CAR may omit the repetitions of a block, so the check keeps eight bytes of each block's hash. It cannot see the links in other codecs
/// than dag-pb and dag-cbor.
/// </remarks>
internal sealed class CarCheck
{
    private readonly DagScope _scope;
    private readonly Dictionary<Multihash, Part> _awaited = [];
    private readonly List<ulong> _received = [];
    private bool _isPastPath;

    /// <param name="tops">The blocks to which the selection applies. The blocks of the path may precede them.</param>
    /// <param name="selection">The selection.</param>
    public CarCheck(IEnumerable<Cid> tops, CarSelection selection)
    {
        _scope = selection.Scope;
        Await(tops.Select(top => new Part(top, selection.From, selection.To)));
    }

    /// <summary>Takes the next block of the CAR.</summary>
    public void Add(Cid cid, ReadOnlySpan<byte> block)
    {
        _received.Add(GetFingerprint(cid));
        if (_awaited.Remove(cid.Multihash, out var part))
        {
            _isPastPath = true;
            Await(ListParts(part, block));
        }
        else if (_isPastPath && _scope == DagScope.All)
        {
            Await(ListParts(new(cid), block));
        }
    }

    /// <summary>Returns a block that the CAR lacks so far; null if it is complete.</summary>
    public Cid? FindMissing()
    {
        var missing = _awaited.Values.Select(static part => GetFingerprint(part.Cid)).ToHashSet();
        missing.ExceptWith(_received);
        return missing.Count == 0 ? null : _awaited.Values.First(part => missing.Contains(GetFingerprint(part.Cid))).Cid;
    }

    private static ulong GetFingerprint(Cid cid)
    {
        Span<byte> end = stackalloc byte[sizeof(ulong)];
        var hash = cid.Multihash.Bytes;
        hash[Math.Max(0, hash.Length - end.Length)..].CopyTo(end);
        return BinaryPrimitives.ReadUInt64LittleEndian(end);
    }

    /// <summary>Lists the further tables of a large directory, or the chunks of a file that have bytes of the range.</summary>
    private static List<Part> ListEntityParts(Part part, FileNode? node)
    {
        if (node is { Fields.Type: UnixFsType.HamtShard })
            return [.. node.ListEntries().Where(static entry => entry.Name is null).Select(static entry => new Part(entry.Link.Cid))];

        // Kubo has its own idea of the offsets in any other layout.
        if (node is not { Fields.Type: UnixFsType.File, Data.IsEmpty: true } || node.Links.Count != node.Fields.BlockSizes.Count)
            return [];
        var size = node.Size;
        var from = part.From < 0 ? Math.Max(0, size + part.From) : part.From;
        var to = part.To < 0 ? size + part.To : part.To;
        var parts = new List<Part>();
        var start = 0L;
        foreach (var (link, length) in node.Links.Zip(node.Fields.BlockSizes))
        {
            var end = start + (long)length;
            if (Math.Max(from, start) <= Math.Min(to, end - 1))
                parts.Add(new(link.Cid, Math.Max(from, start) - start, Math.Min(to, end - 1) - start));
            start = end;
        }

        return parts;
    }

    private List<Part> ListParts(Part part, ReadOnlySpan<byte> block)
    {
        if (_scope == DagScope.Block || BlockLinks.Read(part.Cid.Codec, block) is not { Count: > 0 } links)
            return [];
        try
        {
            return _scope == DagScope.All
                ? [.. links.Select(static link => new Part(link))]
                : ListEntityParts(part, FileNode.Parse(part.Cid, block.ToArray()));
        }
        catch (Exception error) when (error is IpldDecodeException or InvalidDataException)
        {
            // A block that is no valid UnixFS is an entity by itself.
            return [];
        }
    }

    private void Await(IEnumerable<Part> parts)
    {
        for (var queued = new Queue<Part>(parts); queued.TryDequeue(out var part);)
        {
            // A CAR omits the blocks that their CIDs contain, but not the blocks below them.
            if (part.Cid.Multihash.Code == MultihashCode.Identity)
                ListParts(part, part.Cid.Multihash.Digest).ForEach(queued.Enqueue);
            else if (!_awaited.TryGetValue(part.Cid.Multihash, out var other) || other.To - other.From < part.To - part.From)
                _awaited[part.Cid.Multihash] = part;
        }
    }

    /// <summary>A selected block, with the first and the last selected byte below it as in <see cref="CarSelection"/>.</summary>
    private readonly record struct Part(Cid Cid, long From = 0, long To = long.MaxValue);
}
