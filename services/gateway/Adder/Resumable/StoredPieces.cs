using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>Reads the beginning of a file back from the chain of its pieces, one node at a time.</summary>
internal sealed class StoredPieces(ServiceClients peer, IReadOnlyList<FileSpan> spans)
{
    /// <summary>Returns the position of the last leaf. The end of a request may have cut it short, so it is always made again.</summary>
    public async Task<long> FindLastLeafAsync(CancellationToken cancellationToken) =>
        spans.Count > 0 ? (await ListAsync(spans.Count - 1, cancellationToken))[^1].Start : 0;

    /// <summary>Lists the leaves of the whole chain.</summary>
    public async IAsyncEnumerable<FileLeaf> ListLeavesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var index = 0; index < spans.Count; index++)
        {
            foreach (var (_, leaf) in await ListAsync(index, cancellationToken))
                yield return leaf;
        }
    }

    /// <summary>Reads the bytes from the beginning of a leaf up to a position.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        long start, long end, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var (index, span) in spans.Index().Where(each => each.Item.End > start))
        {
            var leaves = (await ListAsync(index, cancellationToken)).Where(each => each.Start >= start && each.Start < end);
            foreach (var batch in leaves.Chunk(PinnedBlocks.BatchSize))
            {
                var nodes = await FetchAsync(peer, span.Piece.ToCid(), [.. batch.Select(static each => each.Leaf.Cid)], cancellationToken);
                foreach (var ((position, _), node) in batch.Zip(nodes))
                    yield return node.Data[..(int)Math.Min(node.Data.Length, end - position)];
            }
        }
    }

    /// <summary>Reads some UnixFS blocks of a pin.</summary>
    /// <exception cref="RpcException">No holder sends one of them. A holder that should have had it then checks its copy.</exception>
    public static async Task<FileNode[]> FetchAsync(ServiceClients peer, Cid pin, Cid[] cids, CancellationToken cancellationToken)
    {
        return [.. cids.Zip(await peer.FetchBlocksAsync(pin, cids, cancellationToken), Parse)];

        static FileNode Parse(Cid cid, ByteString? block) => (block is null ? null : FileNode.Parse(cid, block.ToByteArray()))
            ?? throw new Status(StatusCode.Unavailable, $"no peer has sent the block {cid} of this upload: ask for the offset again")
                .ToException(ErrorCause.NoCopyAvailable);
    }

    /// <summary>Lists the leaves of one piece that the next one has not made again.</summary>
    private async Task<List<(long Start, FileLeaf Leaf)>> ListAsync(int index, CancellationToken cancellationToken)
    {
        var (piece, position) = (spans[index].Piece.ToCid(), spans[index].Start);
        var end = index + 1 < spans.Count ? spans[index + 1].Start : spans[index].End;
        List<(long, FileLeaf)> leaves = [];
        foreach (var link in (await FetchAsync(peer, piece, [piece], cancellationToken))[0].Links.TakeWhile(_ => position < end))
        {
            var leaf = new FileLeaf(link.Cid, (int)link.Size);
            leaves.Add((position, leaf));
            position += leaf.ContentLength;
        }

        return position == end ? leaves : throw new AddException($"the piece {piece} does not fit its upload: discard the upload");
    }
}
