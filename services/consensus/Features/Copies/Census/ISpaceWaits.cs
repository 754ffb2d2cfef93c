using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Reads the lists of what holds space on the peers of the cluster.</summary>
public interface ISpaceWaits
{
    /// <summary>Returns whether any peer that responds keeps space taken because it waits for the given one.</summary>
    Task<bool> IsAwaitedAsync(PeerId peer, CancellationToken cancellationToken);
}
