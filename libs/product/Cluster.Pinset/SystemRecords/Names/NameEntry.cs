using Ipld;
using Libp2p.Ipns;

namespace Cluster.Pinset.SystemRecords;

/// <summary>What a name is to a site. A site can have one name of each kind. The numbers are stored.</summary>
public enum NameUse
{
    /// <summary>The cluster signs the name, and points it to the served version.</summary>
    Own = 0,

    /// <summary>The name is published outside the cluster, and the site takes its versions from it.</summary>
    Followed = 1,
}

/// <summary>A replicated fact about a name of a site.</summary>
public abstract record NameEntry(Guid SiteId, NameUse Use)
{
    public abstract Cid RecordCid { get; }
}

/// <summary>The newest IPNS record of a name. It is replicated so that every peer can serve it without having a private key.</summary>
public sealed record SignedName(Guid SiteId, NameUse Use, IpnsRecord Record) : NameEntry(SiteId, Use)
{
    public override Cid RecordCid => NameEntryCodec.GetSignedCid(SiteId, Use);

    /// <summary>Whether the record comes from a backup, so that the network may know later ones.</summary>
    public bool IsRestored { get; init; }
}

/// <summary>
/// The result of the coordinator's last work on a name, as text for users. It is apart from the <see cref="SignedName"/>, because another
/// peer may write that at the same time.
/// </summary>
public sealed record NameReport(Guid SiteId, NameUse Use, string Text) : NameEntry(SiteId, Use)
{
    public override Cid RecordCid => NameEntryCodec.GetReportCid(SiteId, Use);
}
