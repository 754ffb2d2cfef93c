using Cluster.Consensus.Replication;
using Cluster.Consensus.Serving;
using Cluster.Contracts;
using Cluster.Pinset;

namespace Cluster.Consensus.Folders;

/// <summary>Reads folders for a caller who may have acted through another peer a moment ago. Thread-safe.</summary>
internal sealed class FolderFinder(IConsensus consensus, SharedCatchUp catchUp)
{
    /// <summary>Reads the pinset, and once more after a round with the other peers if the error may be due to a missing change.</summary>
    public async Task<T> ReadAsync<T>(Func<StateSnapshot, T> read, CancellationToken cancellationToken)
    {
        var isCurrent = await consensus.SynchronizeAsync(cancellationToken);
        try
        {
            using var snapshot = consensus.State.CreateSnapshotBetweenCommits();
            return read(snapshot);
        }
        catch (ClusterException error) when (!isCurrent && MayLackChanges(error.Cause))
        {
            await catchUp.WaitAsync(cancellationToken);
            using var snapshot = consensus.State.CreateSnapshotBetweenCommits();
            return read(snapshot);
        }
    }

    // Changes arrive newest first, so a folder seems to have two heads while some are on their way.
    private static bool MayLackChanges(ErrorCause cause) =>
        cause is ErrorCause.NotPinned or ErrorCause.VersionUnpinned or ErrorCause.VersionConflict or ErrorCause.FolderDiverged;
}
