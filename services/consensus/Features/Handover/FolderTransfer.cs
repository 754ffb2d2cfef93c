using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Handover;

/// <summary>
/// Decides what becomes of the records of the giver's folders. The owner is a part of their keys, so they are copied before the pins
/// change hands, and removed afterwards. It only reads the snapshot.
/// </summary>
internal static class FolderTransfer
{
    /// <summary>Returns whether a handover has brought the receiver a part of a folder, so that it is no namesake.</summary>
    public static bool IsBegun(StateSnapshot snapshot, HandoverTerms terms, FolderHistory history)
    {
        // The ID of a first version follows from its CID alone. A version whose parent has left was made during or after a handover.
        return snapshot.Folders.Find(terms.GetTarget(history.Key.Name)) is { } target
            && history.Versions.Any(version => target.FindById(version.Id) is { } copy
                ? (copy.Author, copy.Created) == (version.Author, version.Created)
                : version.Parents.Any(parent => history.FindById(parent) is null && target.FindById(parent) is not null));
    }

    /// <summary>
    /// Exempts from the limits those versions of the receiver whose CID the giver has pinned. The two pins become one with the name of the
    /// folder, so a limit would otherwise end both. A version of the giver needs no such mark, because its copy keeps the CID.
    /// </summary>
    public static IEnumerable<StateOperation[]> PlanExemptions(StateSnapshot snapshot, HandoverTerms terms) => snapshot.Folders.Histories
        .Values.Where(history => history.Key.Owner == terms.Receiver).SelectMany(static history => history.Versions)
        .Where(version => version is { IsDropped: false, IsKept: false }
            && snapshot.Owned.FindNewest(terms.Giver, version.Cid) is not null
            && !snapshot.Folders.ListKeepers(terms.Giver, version.Cid).Any())
        .Select(static version => new[] { StateOperation.Put((version with { IsKept = true }).ToPin()) });

    /// <summary>Lists the records that the receiver lacks, the oldest first, and then the move of the limits.</summary>
    public static IEnumerable<StateOperation[]> PlanCopy(StateSnapshot snapshot, HandoverTerms terms, FolderHistory history, GoTime now)
    {
        var folder = terms.GetTarget(history.Key.Name);
        var present = snapshot.Folders.Find(folder);
        foreach (var version in history.Versions.Reverse().Where(version => present?.FindById(version.Id) is null))
        {
            // The limits of the folder must not end a pin that the receiver had before.
            var isKept = version.IsKept || snapshot.Owned.FindNewest(terms.Receiver, version.Cid) is not null;
            yield return [StateOperation.Put((version with { Folder = folder, IsKept = isKept }).ToPin())];
        }

        if (snapshot.Folders.Limits.GetValueOrDefault(history.Key) is { } limits)
            yield return [StateOperation.Put((limits with { Folder = folder }).ToPin(now)), StateOperation.Remove(limits.RecordCid)];
    }
}
