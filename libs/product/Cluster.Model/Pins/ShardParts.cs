using System.Globalization;
using Ipld;

namespace Cluster.Model;

/// <summary>The conventions for the pins below the root of a sharded file that all services share.</summary>
public static class ShardParts
{
    /// <summary>
    /// The metadata key of a part that was written again without an upload. Its content was stored before, so a holder that lacks it is
    /// not fetching it for the first time. The value is the time of the write in Unix milliseconds, which makes each such write a change.
    /// </summary>
    public const string RenewedKey = "shard-renewed";

    /// <summary>Returns a part with the mark <see cref="RenewedKey"/>.</summary>
    public static Pin MarkRenewed(Pin part, GoTime now)
    {
        ArgumentNullException.ThrowIfNull(part);
        var mark = KeyValuePair.Create(RenewedKey, (now.UnixNanoseconds / 1_000_000).ToString(CultureInfo.InvariantCulture));
        return part with { Options = part.Options with { Metadata = Metadata.From([.. part.Options.Metadata ?? Metadata.Empty, mark]) } };
    }

    /// <summary>
    /// Returns the CID under which a lower block of a list of shards is pinned. It is raw, so that the IPFS daemon follows no link in the
    /// block, and so that older peers do not take the block for a shard of the file.
    /// </summary>
    public static Cid GetPagePin(Cid page) => Cid.CreateV1(Multicodec.Raw, page.Multihash);

    /// <summary>Returns the options of such a pin. Every peer keeps the whole list, until the last root that needs it goes.</summary>
    public static PinOptions GetPageOptions(string rootName, int index) => new()
    {
        Name = string.Create(CultureInfo.InvariantCulture, $"{rootName}-clusterDAG-{index}"),
        Replication = ReplicationFactors.AllPeers,
    };
}
