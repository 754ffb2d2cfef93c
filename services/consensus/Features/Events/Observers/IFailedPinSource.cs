using Ipld;

namespace Cluster.Consensus.Events;

/// <summary>Finds the pins that peers have failed to fetch, at a cost that does not grow with the pinset.</summary>
internal interface IFailedPinSource
{
    /// <summary>Returns the number of peers that a read may ask.</summary>
    int CountPeers();

    /// <summary>Returns those pins, and whether a peer is still working on others, which may fail later.</summary>
    Task<(IReadOnlyCollection<Cid> Failed, bool IsBusy)> ReadAsync(CancellationToken cancellationToken);
}
