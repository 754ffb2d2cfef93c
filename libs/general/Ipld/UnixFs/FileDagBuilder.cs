using System.Buffers;

namespace Ipld;

/// <summary>The root of a finished DAG as its parent links to it.</summary>
/// <param name="Cid">The root.</param>
/// <param name="CumulativeSize">Bytes of all blocks.</param>
/// <param name="FileSize">Bytes of content.</param>
internal readonly record struct DagRoot(Cid Cid, ulong CumulativeSize, ulong FileSize);

/// <summary>Builds the DAG of one file while its content is read: balanced or trickle.</summary>
/// <remarks>Memory: one piece, and the links of one node per level.</remarks>
internal sealed class FileDagBuilder(CidPrefix prefix, bool rawLeaves, DagShape shape, Chunker chunker, IBlockSink blocks)
{
    /// <summary>Smaller pieces are copied: a buffer of the chunker would hold much more memory than they need.</summary>
    private const int MinGivenSize = 64 * 1024;

    /// <summary>Subtrees of equal depth in a row in the trickle layout.</summary>
    private const int TrickleRepeat = 4;

    private readonly CidPrefix _nodePrefix = MultihashSum.DigestLength(prefix.HashCode) >= 0 ? prefix : CidPrefix.V0;
    private bool _hasPiece;

    /// <summary>Leaves that were written earlier, and that take the place of the chunker's pieces.</summary>
    public IAsyncEnumerator<FileLeaf>? StoredLeaves { get; init; }

    /// <summary>The mode and the time of the root. With them, the leaves must be neither raw nor stored.</summary>
    public EntryAttributes Attributes { get; init; }

    /// <summary>Writes the leaves of a layout without its nodes.</summary>
    public async ValueTask WriteLeavesAsync(bool isTrickle, CancellationToken cancellationToken)
    {
        while (!await IsDoneAsync(cancellationToken).ConfigureAwait(false))
        {
            await NextLeafAsync(isTrickle ? UnixFsType.Raw : UnixFsType.File, cancellationToken).ConfigureAwait(false);
        }
    }

    public async ValueTask<DagRoot> BuildBalancedAsync(CancellationToken cancellationToken)
    {
        if (await IsDoneAsync(cancellationToken).ConfigureAwait(false))
        {
            return Attributes.IsEmpty
                ? await WriteLeafAsync(default, UnixFsType.File, cancellationToken).ConfigureAwait(false)
                : await WriteOnlyLeafAsync(default, cancellationToken).ConfigureAwait(false);
        }

        var root = Attributes.IsEmpty
            ? await NextLeafAsync(UnixFsType.File, cancellationToken).ConfigureAwait(false)
            : await WriteFirstLeafAsync(cancellationToken).ConfigureAwait(false);
        for (var depth = 1; !await IsDoneAsync(cancellationToken).ConfigureAwait(false); depth++)
        {
            var node = new InnerNode();
            node.Add(root);
            root = await FillBalancedAsync(node, depth, isTop: true, cancellationToken).ConfigureAwait(false);
        }

        return root;
    }

    public ValueTask<DagRoot> BuildTrickleAsync(CancellationToken cancellationToken) => FillTrickleAsync(-1, cancellationToken);

    private async ValueTask<DagRoot> FillBalancedAsync(InnerNode node, int depth, bool isTop, CancellationToken cancellationToken)
    {
        while (node.Count < shape.MaxFileLinks && !await IsDoneAsync(cancellationToken).ConfigureAwait(false))
        {
            node.Add(depth == 1
                ? await NextLeafAsync(UnixFsType.File, cancellationToken).ConfigureAwait(false)
                : await FillBalancedAsync(new InnerNode(), depth - 1, isTop: false, cancellationToken).ConfigureAwait(false));
        }

        var isRoot = isTop && !Attributes.IsEmpty && await IsDoneAsync(cancellationToken).ConfigureAwait(false);
        return await WriteNodeAsync(node, isRoot ? Attributes : default, cancellationToken).ConfigureAwait(false);
    }

    // The first leaf has the attributes only if no other follows. Finding that out overwrites the chunker's piece.
    private async ValueTask<DagRoot> WriteFirstLeafAsync(CancellationToken cancellationToken)
    {
        using var copy = MemoryPool<byte>.Shared.Rent(chunker.Current.Length);
        var content = copy.Memory[..chunker.Current.Length];
        chunker.Current.CopyTo(content);
        _hasPiece = false;
        return await IsDoneAsync(cancellationToken).ConfigureAwait(false)
            ? await WriteOnlyLeafAsync(content, cancellationToken).ConfigureAwait(false)
            : await WriteLeafAsync(content, UnixFsType.File, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<DagRoot> WriteOnlyLeafAsync(ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var fields = new UnixFsNode { Type = UnixFsType.File, FileSize = (ulong)content.Length };
        return WriteBlockAsync([], Attributes.ApplyTo(content.IsEmpty ? fields : fields with { Data = content }), cancellationToken);
    }

    // Leaves first, then subtrees of depth 1, four times, of depth 2, four times, and so on; the root (-1) without end.
    private async ValueTask<DagRoot> FillTrickleAsync(int maxDepth, CancellationToken cancellationToken)
    {
        var node = new InnerNode();
        while (node.Count < shape.MaxFileLinks && !await IsDoneAsync(cancellationToken).ConfigureAwait(false))
        {
            node.Add(await NextLeafAsync(UnixFsType.Raw, cancellationToken).ConfigureAwait(false));
        }

        for (var depth = 1; maxDepth == -1 || depth < maxDepth; depth++)
        {
            if (await IsDoneAsync(cancellationToken).ConfigureAwait(false))
            {
                break;
            }

            for (var i = 0; i < TrickleRepeat && !await IsDoneAsync(cancellationToken).ConfigureAwait(false); i++)
            {
                node.Add(await FillTrickleAsync(depth, cancellationToken).ConfigureAwait(false));
            }
        }

        return await WriteNodeAsync(node, maxDepth == -1 ? Attributes : default, cancellationToken).ConfigureAwait(false);
    }

    // The chunker is called again at the end of the content, as in boxo; progress objects show these calls.
    private async ValueTask<bool> IsDoneAsync(CancellationToken cancellationToken)
    {
        if (!_hasPiece)
        {
            _hasPiece = StoredLeaves is { } stored
                ? await stored.MoveNextAsync().ConfigureAwait(false)
                : await chunker.MoveNextAsync(cancellationToken).ConfigureAwait(false);
        }

        return !_hasPiece;
    }

    private ValueTask<DagRoot> NextLeafAsync(UnixFsType type, CancellationToken cancellationToken)
    {
        _hasPiece = false;
        if (StoredLeaves?.Current is { } leaf)
        {
            return new(new DagRoot(leaf.Cid, (ulong)leaf.BlockLength, (ulong)leaf.ContentLength));
        }

        var content = chunker.Current;
        return content.Length >= MinGivenSize && blocks is IBlockOwnerSink sink && chunker.TakeCurrent() is var (buffer, start)
            ? GiveLeafAsync(sink, buffer, start, content.Length, type, cancellationToken)
            : WriteLeafAsync(content, type, cancellationToken);
    }

    private async ValueTask<DagRoot> WriteLeafAsync(ReadOnlyMemory<byte> content, UnixFsType type, CancellationToken cancellationToken)
    {
        var size = (ulong)content.Length;
        if (rawLeaves)
        {
            var raw = prefix.Sum(Multicodec.Raw, content.Span);
            await blocks.WriteAsync(new IpldBlock(raw, content, size), cancellationToken).ConfigureAwait(false);
            return new DagRoot(raw, size, size);
        }

        var frame = new LeafFrame(type, content.Length);
        var buffer = ArrayPool<byte>.Shared.Rent(frame.BlockSize);
        try
        {
            content.CopyTo(buffer.AsMemory(frame.HeadSize));
            frame.Write(buffer, frame.HeadSize);
            var block = buffer.AsMemory(0, frame.BlockSize);
            var cid = _nodePrefix.Sum(Multicodec.DagPb, block.Span);
            await blocks.WriteAsync(new IpldBlock(cid, block, (ulong)block.Length), cancellationToken).ConfigureAwait(false);
            return new DagRoot(cid, (ulong)block.Length, size);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Frames a piece where it is, and gives its buffer to the sink.</summary>
    private async ValueTask<DagRoot> GiveLeafAsync(IBlockOwnerSink sink, byte[] buffer, int start, int length, UnixFsType type, CancellationToken cancellationToken)
    {
        var memory = new PooledMemory(buffer);
        var block = buffer.AsMemory(start, length);
        var leafPrefix = prefix;
        var codec = Multicodec.Raw;
        if (!rawLeaves)
        {
            var frame = new LeafFrame(type, length);
            frame.Write(buffer, start);
            block = buffer.AsMemory(start - frame.HeadSize, frame.BlockSize);
            (leafPrefix, codec) = (_nodePrefix, Multicodec.DagPb);
        }

        Cid cid;
        try
        {
            cid = leafPrefix.Sum(codec, block.Span);
        }
        catch
        {
            memory.Dispose();
            throw;
        }

        var size = (ulong)block.Length;
        await sink.WriteAsync(new IpldBlock(cid, block, size), memory, cancellationToken).ConfigureAwait(false);
        return new DagRoot(cid, size, (ulong)length);
    }

    private ValueTask<DagRoot> WriteNodeAsync(InnerNode node, EntryAttributes attributes, CancellationToken cancellationToken)
    {
        var fields = new UnixFsNode { Type = UnixFsType.File, FileSize = node.FileSize, BlockSizes = node.BlockSizes };
        return WriteBlockAsync(node.Links, attributes.ApplyTo(fields), cancellationToken);
    }

    private async ValueTask<DagRoot> WriteBlockAsync(List<DagPbLink> links, UnixFsNode fields, CancellationToken cancellationToken)
    {
        var block = DagPbNode.Encode(links, fields.Encode(), shape.WritesDataFirst);
        var cid = _nodePrefix.Sum(Multicodec.DagPb, block);
        var cumulativeSize = DagPbNode.CumulativeSize(block.Length, links);
        await blocks.WriteAsync(new IpldBlock(cid, block, cumulativeSize), cancellationToken).ConfigureAwait(false);
        return new DagRoot(cid, cumulativeSize, fields.ContentSize);
    }

    private sealed class InnerNode
    {
        public List<DagPbLink> Links { get; } = [];

        public List<ulong> BlockSizes { get; } = [];

        public ulong FileSize { get; private set; }

        public int Count => Links.Count;

        public void Add(DagRoot child)
        {
            Links.Add(new DagPbLink(child.Cid, ReadOnlyMemory<byte>.Empty, child.CumulativeSize));
            BlockSizes.Add(child.FileSize);
            FileSize += child.FileSize;
        }
    }
}
