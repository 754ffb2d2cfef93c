namespace Cluster.Model;

/// <summary>Status of a CID on a peer, as an entry of <see cref="GlobalPinInfo"/>.</summary>
public sealed record PinInfoShort
{
    /// <summary>Name of the cluster peer; empty if unknown.</summary>
    public string PeerName { get; init; } = string.Empty;

    /// <summary>Peer ID of the IPFS daemon as text; omitted if unknown.</summary>
    public string IpfsPeerId { get; init; } = string.Empty;

    /// <summary>Public addresses of the IPFS daemon; omitted if empty.</summary>
    public IReadOnlyList<string>? IpfsPeerAddresses { get; init; }

    public TrackerStatus Status { get; init; }

    public GoTime Timestamp { get; init; }

    /// <summary>Error text; empty if there is no error.</summary>
    public string Error { get; init; } = string.Empty;

    /// <summary>Number of attempts to pin or unpin; 0 when completed.</summary>
    public int AttemptCount { get; init; }

    public bool PriorityPin { get; init; }

    /// <summary>The help that a stalled fetch has needed: <c>reconnect</c> or <c>cluster</c>. Omitted if empty.</summary>
    public string FetchRoute { get; init; } = string.Empty;
}
