using Ipld;

namespace Cluster.Consensus.Replication;

/// <summary>
/// Prepares reads that need no majority. In Raft mode a peer that is left alone must still give back the content that it holds, so it
/// answers from its own pinset while it has no leader. It never says on that basis that something does not exist. Thread-safe.
/// </summary>
public sealed class LocalPinReads(IConsensus consensus)
{
    /// <summary>Reads from the current pinset, or from the local one if there is no leader and the read finds what it looks for.</summary>
    /// <exception cref="ClusterException">The read fails, or it needs a leader and there is none.</exception>
    public async Task<T> ReadAsync<T>(Func<Freshness, Task<T>> read, CancellationToken cancellationToken)
    {
        var freshness = await consensus.SynchronizeForReadAsync(cancellationToken);
        try
        {
            return await read(freshness);
        }
        catch (ClusterException error) when (freshness == Freshness.MayLag && error.Kind == ClusterErrorKind.NotFound)
        {
            await consensus.SynchronizeAsync(cancellationToken);
            return await read(Freshness.Current);
        }
    }

    /// <inheritdoc cref="IConsensus.SynchronizeForReadAsync"/>
    public ValueTask<Freshness> SynchronizeAsync(CancellationToken cancellationToken) =>
        consensus.SynchronizeForReadAsync(cancellationToken);

    /// <summary>Waits until the pinset is current, or until there is no leader and the pinset has a version of each CID.</summary>
    /// <exception cref="ClusterException">There is no leader, and a CID is not in the local pinset.</exception>
    public async ValueTask SynchronizeAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        if (await consensus.SynchronizeForReadAsync(cancellationToken) == Freshness.MayLag && !cids.All(IsPinned))
            await consensus.SynchronizeAsync(cancellationToken);
    }

    private bool IsPinned(Cid cid) =>
        consensus.State.Find(cid) is not null || (cid.TryGetOtherVersion(out var other) && consensus.State.Find(other) is not null);
}
