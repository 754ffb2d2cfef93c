using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Pinset.Journal;

/// <summary>Makes the entries for the requests of users with the role <c>pin</c>. A hidden request counts as one that is gone.</summary>
internal static class RequestEntries
{
    /// <summary>Returns the entries of one transaction. A request that replaces another for the same content only changes it.</summary>
    internal static IEnumerable<JournalEntry> Create(IReadOnlyCollection<RequestChange> changes)
    {
        var before = GetContents(changes.Select(change => change.Before).Where(request => request is { Failure.Length: 0 }));
        HashSet<(string, Cid)>? after = null;
        foreach (var change in changes)
        {
            if (change.After is { Owner.Length: > 0, IsHidden: false } request)
            {
                var kind = before.Contains((request.Owner, request.Cid)) ? JournalKind.RequestUpdated : JournalKind.RequestAdded;
                var pin = request.ToOwnedPin(null) with { Author = change.Author ?? request.Owner };
                yield return request.Failure.Length > 0
                    ? CreateFailure(request, request.Failure)
                    : new JournalEntry(kind, KeyAttribution.AddToRecord(ToRecord(pin, request), change.KeyId), request.Owner);
            }

            // A request that is handed over ends for one user and begins for another.
            if (change.Before is { Owner.Length: > 0, IsHidden: false } gone
                && (change.After is not { IsHidden: false } || change.After.Owner != gone.Owner)
                && !(after ??= GetContents(changes.Select(each => each.After))).Contains((gone.Owner, gone.Cid)))
            {
                var record = ToRecord(gone.ToOwnedPin(null), gone);
                if (change.Author is { } remover)
                    record = KeyAttribution.AddToRecord(PinRecord.WithRemover(record, remover), change.KeyId);
                yield return new(JournalKind.RequestRemoved, record, gone.Owner);
            }
        }
    }

    internal static JournalEntry CreateFailure(PinningRequest request, string reason) =>
        new(JournalKind.RequestFailed, ToRecord(request.ToOwnedPin(null), request), request.Owner, reason);

    private static byte[] ToRecord(Pin pin, PinningRequest request) => OwnershipDate.AddToRecord(PinRecord.ToBytes(pin), request);

    private static HashSet<(string, Cid)> GetContents(IEnumerable<PinningRequest?> requests) =>
        [.. requests.Where(request => request is { IsHidden: false }).Select(request => (request!.Owner, request.Cid))];
}
