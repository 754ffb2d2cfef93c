using System.Globalization;
using Ipld;
using KuboRpc.Json;

namespace KuboRpc.Blocks;

/// <summary>
/// Parameters of a <c>block/put</c> request. One request contains blocks of one hash function; their codecs may differ, because IPFS daemons
/// store blocks by multihash.
/// </summary>
internal readonly record struct BlockPutParameters(string Codec, string Hash, int HashLength)
{
    public static BlockPutParameters FromCid(Cid cid)
    {
        var hash = cid.Multihash;
        return new BlockPutParameters(Multicodec.NameOf(cid.Codec), hash.Name, hash.Digest.Length);
    }

    // The length of an identity hash is that of its block.
    public bool IsCompatibleWith(BlockPutParameters other) => Hash == other.Hash && HashLength == other.HashLength;

    /// <summary>The request target of v1.1.6, for any number of parts.</summary>
    public string StreamTarget => $"{Target}&pin=false";

    /// <summary>The request target that also pins the block recursively, under a CID of version 1.</summary>
    public string PinnedTarget => $"{Target}&pin=true";

    /// <summary>The request target that JS-IPFS supports, for one part.</summary>
    public string SingleTarget => string.Create(
        CultureInfo.InvariantCulture,
        $"block/put?format={JsonFields.Escape(Codec)}&version=1&mhtype={JsonFields.Escape(Hash)}&mhlen={HashLength}&pin=false");

    private string Target => string.Create(
        CultureInfo.InvariantCulture,
        $"block/put?allow-big-block=true&cid-codec={JsonFields.Escape(Codec)}&mhlen={HashLength}&mhtype={JsonFields.Escape(Hash)}");
}
