using Ipld;

namespace Cluster.Connector.BlockStores;

/// <summary>Names a block by its hash alone, as the store does.</summary>
internal static class RawCid
{
    public static Cid From(Cid cid) => Cid.CreateV1(Multicodec.Raw, cid.Multihash);
}
