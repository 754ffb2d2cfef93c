using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// The proof that a majority of the known members has just responded, and that the local pinset has their changes. Only the
/// <see cref="RemovalGate"/> issues it. Plan a removal after you have received the permit, because those changes may forbid it.
/// It says nothing about changes that arrive later, and those come newest first. If the reason for a removal is that another record is
/// absent, it must therefore have been absent before the permit too.
/// </summary>
public interface IRemovalPermit
{
    /// <summary>The time that the clocks of a majority had reached. Use it for everything that ends with time.</summary>
    GoTime Time { get; }

    /// <summary>Counts the copies of some pins, for a removal whose reason is that no peer has the content.</summary>
    /// <returns>The pins that are in the pinset; null unless every peer that may have a copy has reported.</returns>
    Task<Dictionary<Cid, PinCensus>?> CountEverywhereAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken);

    /// <summary>Commits operations as one. Returns false, and commits nothing, if the permit has become too old.</summary>
    /// <exception cref="InvalidOperationException">A request is given up although its content was not counted everywhere.</exception>
    Task<bool> TryCommitAsync(IReadOnlyList<StateOperation> operations, CancellationToken cancellationToken);
}
