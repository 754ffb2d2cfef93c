using Ipld;
using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>
/// Builds the node through which incomplete or damaged content is linked into Kubo's MFS. The MFS takes only a whole UnixFS root, but
/// garbage collection follows the links of that root into any codec, and tolerates missing blocks below it.
/// </summary>
internal static class LinkDirectory
{
    // The UnixFS data of a directory.
    private static readonly byte[] DirectoryData = [0x08, 0x01];

    public static KuboBlock Create(IEnumerable<Cid> targets)
    {
        var data = DagPbNode.Encode([.. targets.Select(static (cid, i) => new DagPbLink(cid, $"{i:D3}", 0))], DirectoryData);
        return new KuboBlock(CidPrefix.V1.Sum(Multicodec.DagPb, data), data);
    }
}
