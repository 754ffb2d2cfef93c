using Ipld;

namespace Cluster.Contracts;

/// <summary>Verifies the blocks that services and peers exchange.</summary>
public static class BlockHash
{
    /// <summary>Returns whether bytes match a CID; null if only the IPFS daemon knows its hash function.</summary>
    public static bool? Matches(Cid cid, ReadOnlySpan<byte> data)
    {
        try
        {
            return CidPrefix.Of(cid).Sum(cid.Codec, data) == cid;
        }
        catch (CidFormatException)
        {
            return null;
        }
    }
}
