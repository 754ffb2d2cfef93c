using Ipld;

namespace Cluster.Consensus.Serving;

/// <summary>Finds sites by the names under which readers ask for them. It reads only memory. Thread-safe.</summary>
public interface IServedNames
{
    /// <summary>Returns the site that has a host, which is given in lower case and without a port.</summary>
    ServedSite? FindByHost(string host);

    /// <summary>Returns the site of a name, as in <c>NAME.DOMAIN</c>. The name may be that of a version's host.</summary>
    ServedSite? FindByName(string name);

    /// <summary>Returns the site of an IPNS name in any spelling, or of a DNSLink name.</summary>
    ServedSite? FindByIpnsName(string name);
}

/// <summary>A site as readers see it.</summary>
/// <param name="Name">The name of the site.</param>
/// <param name="Root">The CID of the served version; null if no version is live.</param>
public sealed record ServedSite(string Name, Cid? Root)
{
    public bool HasWebStyle { get; init; }

    /// <summary>Whether the reader has named one version. <see cref="Root"/> is then the CID of that version.</summary>
    public bool IsVersionHost { get; init; }

    /// <summary>The roots of the versions whose assets are served if <see cref="Root"/> lacks them, the newest first.</summary>
    public IReadOnlyList<Cid> EarlierRoots { get; init; } = [];
}

/// <summary>The CIDs that must not be served. It reads only memory. Thread-safe.</summary>
public interface IDenials
{
    /// <summary>All denied CIDs. The same object is returned until they change.</summary>
    DenialList Current { get; }

    /// <summary>Returns whether the multihash of a CID is denied, whatever its version and codec.</summary>
    bool IsDenied(Cid cid);
}
