using Cluster.Consensus.Census;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Has holders hash their copies for an upload.</summary>
internal interface ICopyProver
{
    /// <summary>Requests a new hash of a copy, or returns how far an earlier request has come.</summary>
    /// <param name="copy">A good or damaged copy, as a census has just reported it.</param>
    /// <param name="root">The content.</param>
    /// <param name="sources">The content whose hashes count for the blocks that it shares; null to read every block.</param>
    /// <param name="earlier">The last result for this holder; null at first.</param>
    /// <param name="cancellationToken">Cancels the call, but not the hashing.</param>
    Task<CopyProof> CheckAsync(PeerCopy copy, Cid root, V1.RunSources? sources, CopyProof? earlier, CancellationToken cancellationToken);
}
