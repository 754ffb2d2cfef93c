using Cluster.Model;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The settings of a web site.</summary>
/// <param name="Id">A random ID. Versions refer to it, so a site that is removed and added again does not inherit any.</param>
/// <param name="Name">The name, which is a DNS label.</param>
/// <param name="Created">The time of its creation, to a millisecond. Of two sites with the same name or host, the older one has it.</param>
public sealed record Site(Guid Id, string Name, DateTimeOffset Created)
{
    public const int DefaultKeep = 10;

    /// <summary>The host names, in lower case.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>The user who may publish and pays for the versions; empty if there is none.</summary>
    public string Owner { get; init; } = string.Empty;

    /// <summary>The number of live versions that are kept, including the served one.</summary>
    public int Keep { get; init; } = DefaultKeep;

    /// <summary>The factors of new versions; 0 stands for the default.</summary>
    public ReplicationFactors Replication { get; init; }

    /// <summary>Whether the site has an IPNS name of its own.</summary>
    public bool HasIpns { get; init; }

    /// <summary>The name from which the site takes its versions, as <c>/ipns/NAME</c>; empty if there is none.</summary>
    public string Follow { get; init; } = string.Empty;

    /// <summary>Whether it is served as static hosts serve sites. Otherwise it has the style <c>ipfs</c>, as all older sites do.</summary>
    public bool HasWebStyle { get; init; }

    /// <summary>Whether an asset that the served version lacks is taken from the versions of the last day.</summary>
    public bool HasAssetFallback { get; init; } = true;

    /// <summary>The CID of the site's record. It is the parent of the hidden requests of its versions.</summary>
    public Cid RecordCid => SiteRecordCodec.GetSiteCid(Id);
}
