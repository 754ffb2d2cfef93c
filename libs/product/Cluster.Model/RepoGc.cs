using Ipld;
using Libp2p;

namespace Cluster.Model;

/// <summary>A block that garbage collection removed, or the error.</summary>
public readonly record struct RepoGcKey(Cid Key, string Error = "");

/// <summary>Result of a garbage collection on the IPFS daemon of a peer.</summary>
public sealed record RepoGc
{
    public PeerId Peer { get; init; }

    public string PeerName { get; init; } = string.Empty;

    public IReadOnlyList<RepoGcKey>? Keys { get; init; }

    /// <summary>Omitted if empty.</summary>
    public string Error { get; init; } = string.Empty;
}

/// <summary>Results of garbage collection on all peers, written sorted by peer ID.</summary>
public sealed record GlobalRepoGc(IReadOnlyList<KeyValuePair<PeerId, RepoGc>>? PeerMap);
