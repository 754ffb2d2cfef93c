using System.Runtime.CompilerServices;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Descends a base only into the directories and files that a new version has replaced. After a small change, these link all blocks
/// that the delta has left out, however large the base is. What it misses is found in the whole list of the base.
/// </summary>
internal static class ChangedDirectories
{
    /// <summary>A larger change is served better by the whole list, which does not move the blocks themselves.</summary>
    private const int MaxReads = 1024;
    private const int MaxBytes = 8 << 20;

    /// <summary>A link that states more bytes than this beyond its content leads to a node of a file, and not to a leaf.</summary>
    private const ulong MaxLeafOverhead = 32;

    public static async IAsyncEnumerable<Cid[]> ListLinksAsync(
        ServiceClients peer, Cid pin, Cid top, Func<Cid, bool> isKept, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        List<Cid> replaced = top.Codec == Multicodec.DagPb ? [top] : [];
        var bytes = 0;
        for (var reads = 0; reads < replaced.Count && bytes < MaxBytes;)
        {
            Cid[] batch = [.. replaced.Skip(reads).Take(PinnedBlocks.BatchSize)];
            var blocks = await peer.FetchBlocksAsync(pin, batch, cancellationToken);
            reads += batch.Length;
            bytes += blocks.Sum(static block => block?.Length ?? 0);
            FileNode[] nodes = [.. batch.Zip(blocks, TryParse).OfType<FileNode>()];
            var below = nodes.SelectMany(ListPossibleNodes).Where(link => link.Codec == Multicodec.DagPb && !isKept(link));
            replaced.AddRange(below.Take(MaxReads - replaced.Count));
            yield return [.. nodes.SelectMany(static node => node.Links, static (_, link) => link.Cid)];
        }
    }

    private static IEnumerable<Cid> ListPossibleNodes(FileNode node) => node.IsDirectory
        ? node.Links.Select(static link => link.Cid)
        : node.Links.Zip(node.Fields.BlockSizes).Where(static child => child.First.Size > child.Second + MaxLeafOverhead)
            .Select(static child => child.First.Cid);

    private static FileNode? TryParse(Cid cid, ByteString? block)
    {
        try
        {
            return block is null ? null : FileNode.Parse(cid, block.ToByteArray());
        }
        catch (IpldDecodeException)
        {
            // A dag-pb node need not be UnixFS.
            return null;
        }
    }
}
