using System.Runtime.CompilerServices;
using Cluster.Gateway.Clients;
using Google.Protobuf;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Descends a base only into the directory blocks that a new version has replaced. After a small change, these link all blocks that the
/// delta has left out, however large the base is. What it misses is found in the whole list of the base.
/// </summary>
internal static class ChangedDirectories
{
    /// <summary>A larger change is served better by the whole list, which does not move the blocks themselves.</summary>
    private const int MaxReads = 1024;
    private const int MaxBytes = 8 << 20;

    public static async IAsyncEnumerable<Cid[]> ListLinksAsync(
        ServiceClients peer, Cid root, Func<Cid, bool> isKept, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        List<Cid> replaced = root.Codec == Multicodec.DagPb ? [root] : [];
        for (var (reads, bytes) = (0, 0); reads < replaced.Count && bytes < MaxBytes;)
        {
            Cid[] batch = [.. replaced.Skip(reads).Take(PinnedBlocks.BatchSize)];
            var blocks = await peer.FetchBlocksAsync(root, batch, cancellationToken);
            (reads, bytes) = (reads + batch.Length, bytes + blocks.Sum(static block => block?.Length ?? 0));
            Cid[] links = [.. batch.Zip(blocks, ReadEntries).SelectMany(static entries => entries, static (_, link) => link.Cid)];
            replaced.AddRange(links.Where(link => link.Codec == Multicodec.DagPb && !isKept(link)).Take(MaxReads - replaced.Count));
            yield return links;
        }
    }

    private static IReadOnlyList<DagPbLink> ReadEntries(Cid cid, ByteString? block)
    {
        try
        {
            return block is not null && FileNode.Parse(cid, block.ToByteArray()) is { IsDirectory: true } node ? node.Links : [];
        }
        catch (IpldDecodeException)
        {
            // A dag-pb node need not be UnixFS.
            return [];
        }
    }
}
