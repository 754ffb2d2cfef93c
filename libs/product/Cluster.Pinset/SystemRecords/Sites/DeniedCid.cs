using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>A CID that no gateway serves and that gets no new pins. The denial covers every CID with the same multihash.</summary>
/// <param name="Cid">The CID as the administrator gave it.</param>
/// <param name="Reason">A note for administrators.</param>
/// <param name="Author">The user who denied it; empty if there is none.</param>
/// <param name="Created">The time of the denial, to a millisecond.</param>
public sealed record DeniedCid(Cid Cid, string Reason, string Author, DateTimeOffset Created)
{
    public Cid RecordCid => SiteRecordCodec.GetDenialCid(Cid);
}
