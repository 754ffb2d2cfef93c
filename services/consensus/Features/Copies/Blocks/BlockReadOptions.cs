using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>The options of one read of the <see cref="ClusterBlockReader"/>.</summary>
public sealed record BlockReadOptions
{
    /// <summary>The only peers to ask. By default they are the holders of each pin, and then the other members.</summary>
    public IReadOnlyList<PeerId>? Peers { get; init; }

    /// <summary>Whether the local peer is left out, because its own copy is the one that needs the blocks.</summary>
    public bool SkipsLocal { get; init; }

    /// <summary>Whether the blocks give way to those for which a person waits. Those of a backup always do.</summary>
    public bool IsBackground { get; init; }

    /// <summary>Whether all peers are asked at the same time, which suits a single block whose holders are not known.</summary>
    public bool AsksAllAtOnce { get; init; }

    /// <summary>The time after which the remaining blocks count as unknown. Without it, only a silent or stuck peer is given up.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>
    /// Whether the blocks are read for a backup. Holders may then read them in bulk, and list the links that only Kubo can decode.
    /// The local IPFS daemon fetches a block whose holder cannot send it.
    /// </summary>
    public bool IsBackup { get; init; }
}
