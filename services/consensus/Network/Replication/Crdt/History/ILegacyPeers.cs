using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>The peers of older versions, which cannot merge a state and therefore need every block. Thread-safe.</summary>
internal interface ILegacyPeers
{
    /// <summary>Whether every member is known to be of a version that can merge a state.</summary>
    bool AreAllCurrent { get; }

    /// <summary>The trusted peers of older versions that have been seen, and were neither upgraded nor removed since.</summary>
    IReadOnlyList<PeerId> Remembered { get; }

    /// <summary>Returns the peers for whose sake no block may be deleted.</summary>
    Task<PeerId[]> FindBlockersAsync(CancellationToken cancellationToken);

    /// <summary>Raises an alert for each connected peer that needs blocks which the local peer no longer has.</summary>
    void AlertIfShutOut();
}
