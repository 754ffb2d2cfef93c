using System.Buffers;
using Cluster.Contracts;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>A block of a stored file, with the range of the file that lies in it and below it.</summary>
/// <param name="Route">The block.</param>
/// <param name="Offset">The start of the range.</param>
/// <param name="Size">Its length.</param>
/// <param name="DagSize">The bytes of the block and of those below it, as its link states them; 0 for the first block of a file.</param>
internal readonly record struct FilePart(NodeRoute Route, long Offset, long Size, ulong DagSize)
{
    private const int MaxLeafBytes = 2 << 20;

    /// <summary>
    /// Tests whether the block is a leaf that has the same range of a local file, by making that leaf. This works with any chunker, and
    /// needs no request.
    /// </summary>
    /// <param name="path">The local file.</param>
    /// <param name="onMatch">Receives the bytes if they are those of the leaf.</param>
    /// <returns>Null if the block may be an inner node or a leaf of another form, so that only reading it can tell.</returns>
    public bool? Matches(string path, Action<ReadOnlyMemory<byte>>? onMatch = null)
    {
        var isRaw = Route.Cid.Codec == Multicodec.Raw;
        if (Size > MaxLeafBytes || (!isRaw && DagSize == 0))
            return null;
        using var buffer = MemoryPool<byte>.Shared.Rent((int)Size);
        var data = buffer.Memory[..(int)Size];
        if (!LocalFiles.TryRead(path, Offset, data.Span))
            return false;
        var matches = isRaw ? BlockHash.Matches(Route.Cid, data.Span) : MatchesFrame(data);
        if (matches == true)
            onMatch?.Invoke(data);
        return matches;
    }

    /// <summary>The leaves of the balanced layout have the type File, and those of the trickle layout the type Raw.</summary>
    private bool? MatchesFrame(ReadOnlyMemory<byte> data)
    {
        bool? matches = null;
        foreach (var type in (ReadOnlySpan<UnixFsType>)[UnixFsType.File, UnixFsType.Raw])
        {
            var block = DagPbNode.Encode([], new UnixFsNode { Type = type, Data = data, FileSize = (ulong)data.Length }.Encode());
            matches = (ulong)block.Length == DagSize ? BlockHash.Matches(Route.Cid, block) : null;
            if (matches != false)
                break;
        }

        return matches;
    }
}
