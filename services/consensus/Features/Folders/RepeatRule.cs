using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>Decides whether a call has been made before, or has been overtaken by another. It only reads the snapshot.</summary>
internal static class RepeatRule
{
    /// <summary>Returns the results of those changes that have a version already.</summary>
    public static V1.RepeatedChanges FindChanges(StateSnapshot snapshot, string owner, V1.FindRepeatedRequest request)
    {
        // A CID may no longer tell its folder, because the first call can have unpinned it.
        var histories = Cid.TryParse(request.Folder, out _, out _)
            ? snapshot.Folders.Histories.Values.Where(history => history.Key.Owner == owner)
            : snapshot.Folders.Find(new(owner, request.Folder)) is { } named ? [named] : [];
        var repeated = new V1.RepeatedChanges();
        foreach (var history in histories)
        {
            foreach (var key in request.RequestKeys)
            {
                if (FindResult(snapshot, history, key) is { } result)
                    repeated.Results[key] = result;
            }
        }

        return repeated;
    }

    /// <summary>Returns the result of a rollback that has been made already; null if it is still to be made.</summary>
    /// <exception cref="ClusterException">The folder has a head that the caller has not seen.</exception>
    public static Api.ChangeFolderResponse? CheckRollback(StateSnapshot snapshot, FolderHistory history, V1.FolderRollback request)
    {
        if (FindResult(snapshot, history, request.RequestKey) is { } result)
            return result;
        ThrowIfOvertaken(history, request.ExpectedHeads);
        return null;
    }

    /// <summary>Refuses a call that has named the heads which it has seen, if the folder has another.</summary>
    public static void ThrowIfOvertaken(FolderHistory history, IReadOnlyList<string> seen)
    {
        if (seen.Count > 0 && !history.Heads.All(head => seen.Any(text => FolderHistory.Matches(head, text))))
            throw FolderErrors.Conflict(history.Key.Name);
    }

    private static Api.ChangeFolderResponse? FindResult(StateSnapshot snapshot, FolderHistory history, string key)
    {
        if (history.FindByRequest(key) is not { } version)
            return null;
        var parent = version.Parents is [var id, ..] ? history.FindById(id) : null;
        return new() { Cid = $"{version.Cid}", Base = $"{parent?.Cid}", Version = version.ToMessage(snapshot), Repeated = true };
    }
}
