using Cluster.Consensus.Replication;
using Cluster.Consensus.Serving;
using Cluster.Contracts;
using Cluster.Pinset;

namespace Cluster.Consensus.Folders;

/// <summary>Reads folders for a caller who may have acted through another peer a moment ago. Thread-safe.</summary>
internal sealed class FolderFinder(IConsensus consensus, SharedCatchUp catchUp, LocalPinReads reads)
{
    /// <summary>Reads for a change, which in Raft mode needs a leader.</summary>
    public async Task<T> ReadAsync<T>(Func<StateSnapshot, T> read, CancellationToken cancellationToken) =>
        await ReadAsync(read, await consensus.SynchronizeAsync(cancellationToken), cancellationToken);

    /// <summary>Reads for a client, also without a Raft leader. The read is told whether the pinset may lag for that reason.</summary>
    public Task<T> ReadLocallyAsync<T>(Func<StateSnapshot, bool, T> read, CancellationToken cancellationToken) => reads.ReadAsync(
        freshness => ReadAsync(
            snapshot => read(snapshot, freshness == Freshness.MayLag), isRaft: freshness != Freshness.Unknown, cancellationToken),
        cancellationToken);

    /// <summary>Reads the pinset, and once more after a round with the other peers if the error may be due to a missing change.</summary>
    private async Task<T> ReadAsync<T>(Func<StateSnapshot, T> read, bool isRaft, CancellationToken cancellationToken)
    {
        try
        {
            using var snapshot = consensus.State.CreateSnapshotBetweenCommits();
            return read(snapshot);
        }
        catch (ClusterException error) when (!isRaft && MayLackChanges(error.Cause))
        {
            await catchUp.WaitAsync(cancellationToken);
            using var snapshot = consensus.State.CreateSnapshotBetweenCommits();
            return read(snapshot);
        }
    }

    // Changes arrive newest first, so a folder seems to have two heads while some are on their way.
    private static bool MayLackChanges(ErrorCause cause) =>
        cause is ErrorCause.NotPinned or ErrorCause.VersionUnpinned or ErrorCause.VersionConflict or ErrorCause.FolderDiverged
            or ErrorCause.UserNotFound;
}
