namespace Cluster.Consensus.Census;

/// <summary>Counts the copies of pins on all peers, in bounded memory. Thread-safe.</summary>
public interface ICopyCensus
{
    /// <summary>Walks the pins of a query in the order of their CIDs' bytes.</summary>
    /// <remarks>
    /// Meta pins have no copies and are left out, except for those that <see cref="ShardedRootCheck"/> finds. Those are counted by a walk
    /// of all pins that visits none, or that has <see cref="CensusQuery.VisitsRoots"/>.
    /// </remarks>
    /// <param name="query">The pins to count, and those of them to visit.</param>
    /// <param name="visit">Returns false to end the walk. The peers wait for it, for a minute at most.</param>
    /// <param name="cancellationToken">Cancels the census.</param>
    /// <returns>The counts of the walked pins. A peer that fails is reported there and causes no exception.</returns>
    Task<CensusSummary> TakeAsync(CensusQuery query, Func<PinCensus, ValueTask<bool>>? visit, CancellationToken cancellationToken);
}
