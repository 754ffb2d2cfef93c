using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Pinset.Journal;

/// <summary>Makes the entries for the requests of users with the role <c>pin</c>.</summary>
internal static class RequestEntries
{
    /// <summary>Returns the entries of one transaction. A request that another one for the same content replaces is not removed.</summary>
    internal static IEnumerable<JournalEntry> Create(IReadOnlyCollection<RequestChange> changes)
    {
        var remaining = changes.Where(change => change.After is not null).Select(change => (change.After!.Owner, change.After.Cid));
        HashSet<(string, Ipld.Cid)>? kept = null;
        foreach (var change in changes)
        {
            var (before, after) = change;
            if ((after ?? before) is not { Owner.Length: > 0 } request)
                continue;
            var record = PinRecord.ToBytes(request.ToOwnedPin(null));
            if (after is { Failure: var failure })
            {
                yield return new(failure.Length > 0 ? JournalKind.RequestFailed : JournalKind.RequestAdded, record, request.Owner, failure);
            }
            else if (!(kept ??= [.. remaining]).Contains((request.Owner, request.Cid)))
            {
                if (change.Remover is { } remover)
                    record = PinRecord.WithRemover(record, remover);
                yield return new(JournalKind.RequestRemoved, record, request.Owner);
            }
        }
    }
}
