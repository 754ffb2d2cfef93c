using Cluster.Connector.Blocks;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>Finds the size of a pin with as little reading as its codec allows.</summary>
internal static class PinMeter
{
    /// <summary>Returns the bytes that the pin of a CID keeps; 0 if there is no pin, or if its blocks cannot be read.</summary>
    public static async Task<ulong> MeasureAsync(KuboClient client, BlockIndex index, Cid cid, CancellationToken cancellationToken)
    {
        var status = await client.FindPinAsync(cid, maxDepth: 0, cancellationToken);
        if (status is not (KuboPinStatus.Recursive or KuboPinStatus.Direct))
            return 0;

        // Reading the root first also keeps the IPFS daemon from searching the network for a lost one.
        var root = await client.ReadLocalBlockAsync(cid, cancellationToken);
        if (root is null || status == KuboPinStatus.Direct || cid.Codec == Multicodec.Raw)
            return (ulong)(root?.Length ?? 0);
        if (cid.Codec == Multicodec.DagPb)
            return await client.GetStatedSizeAsync(cid, missingOnly: false, cancellationToken);
        return (ulong)(await index.MeasureAsync(cid, direct: false, cancellationToken) ?? 0);
    }
}
