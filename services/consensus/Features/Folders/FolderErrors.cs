using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Folders;

/// <summary>The errors that several steps of a change can meet.</summary>
internal static class FolderErrors
{
    public static ClusterException Conflict(string name) => new(
        ClusterErrorKind.FailedPrecondition,
        ErrorCause.VersionConflict,
        $"\"{name}\" has another newest version than this change expects, so nothing was changed. See 'folder versions'");

    public static ClusterException Diverged(FolderHistory history) =>
        new(ClusterErrorKind.FailedPrecondition, ErrorCause.FolderDiverged, DescribeHeads(history));

    public static string DescribeHeads(FolderHistory history) =>
        $"\"{history.Key.Name}\" has {history.Heads.Count} heads, because peers changed it while they could not reach each other. "
        + "Join them with 'folder merge', or choose one with 'folder rollback'";
}
