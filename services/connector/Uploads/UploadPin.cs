using Cluster.Contracts.V1;
using Ipld;

namespace Cluster.Connector.Uploads;

/// <summary>A pin that an upload has made in the IPFS daemon, and a root for whose sake it stays.</summary>
/// <param name="Pin">The root itself, or an anchor. An anchor has an entry for each root, and is removed with the last.</param>
/// <param name="Root">Undefined while blocks follow.</param>
/// <param name="Since">Time of the upload. Its age is measured by the monotonic clock instead.</param>
public sealed record UploadPin(Cid Pin, Cid Root, DateTimeOffset Since)
{
    /// <summary>The sender's name of the upload, in Base64; empty if it has none.</summary>
    public string UploadId { get; init; } = "";

    /// <summary>The sender's statement on the root.</summary>
    public UploadPinning Pinning { get; init; }

    /// <summary>The kind of record that the sender was going to commit.</summary>
    public UploadKind Kind { get; init; }

    /// <summary>Name of a direct pin that the root had before; the recursive one takes it over.</summary>
    public string Name { get; init; } = "";

    /// <summary>Whether no record is expected any more: the add has failed, or the root was unpinned.</summary>
    public bool IsAbandoned { get; init; }

    /// <summary>Whether the pin is an anchor.</summary>
    public bool IsAnchor => Pin != Root;
}
