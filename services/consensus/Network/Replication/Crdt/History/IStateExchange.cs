using Crdt;
using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>Transfers whole states between peers, in place of history that has been deleted. Thread-safe.</summary>
internal interface IStateExchange
{
    /// <summary>Whether a trusted peer is receiving a state, or may still be fetching the nodes that were written meanwhile.</summary>
    bool IsServingTrustedPeer { get; }

    /// <summary>Returns the connected peers whose states are accepted.</summary>
    PeerId[] GetSources();

    /// <summary>Returns what a peer has of each link, or null if it does not respond.</summary>
    Task<BlockAvailability[]?> ProbeAsync(PeerId peer, MissingLink[] links, CancellationToken cancellationToken);

    /// <summary>Passes on the numbered pages of a peer's state, and returns their number if the state is whole.</summary>
    Task<int> DownloadAsync(PeerId peer, Func<int, byte[], Task> stage, CancellationToken cancellationToken);
}
