using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <content>Tells which peers run v1.1.6.</content>
public sealed partial class CrdtConsensus
{
    /// <inheritdoc/>
    public IReadOnlyList<PeerId> OlderPeers => _legacyPeers?.Remembered ?? [];

    /// <inheritdoc/>
    public bool MayBeOlder(PeerId peer) =>
        peer != _self && (_capabilities?.Announces(peer, StateOperationKind.Strengthen) == false || OlderPeers.Contains(peer));
}
