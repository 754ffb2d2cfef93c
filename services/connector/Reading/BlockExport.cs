using Cluster.Connector.Space;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Reading;

/// <summary>Reads many small blocks in one export, because a request for each would cost Kubo more than the bytes do.</summary>
internal static class BlockExport
{
    /// <summary>An export needs a write first, which fewer blocks do not repay.</summary>
    public const int MinBlocks = 64;

    /// <summary>Returns the CID under which a block is exported. It is raw, so that Kubo follows none of the block's own links.</summary>
    public static Cid ToRaw(Cid cid) => Cid.CreateV1(Multicodec.Raw, cid.Multihash);

    /// <summary>
    /// Stores a node that links the blocks, and passes on the hashed blocks of its export. The node goes with the next garbage collection.
    /// The export ends at the first block that is missing or corrupt, and omits those that Kubo cannot export. So the caller has to read
    /// the rest in another way.
    /// </summary>
    public static async Task RunAsync(
        KuboClient kubo, IEnumerable<Cid> cids, Func<KuboBlock, Task> onBlock, ILogger logger, CancellationToken cancellationToken)
    {
        var parent = LinkDirectory.Create(cids.Where(ExportRule.Allows).Select(ToRaw));
        try
        {
            await kubo.ExportBlocksAsync(parent, onBlock, cancellationToken);
        }
        catch (KuboException error)
        {
            ReadingLog.NotExported(logger, error.Message);
        }
    }
}
