using System.Text;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Keys;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The requests of users with the role <c>pin</c> in a snapshot, which must outlive every enumeration.</summary>
public sealed class OwnedPinReader(StateSnapshot snapshot)
{
    private byte Generation => snapshot.Totals.Generation;

    public OwnerUsage GetUsage(string owner) => OwnerUsage.Read(snapshot.Database, Generation, owner, snapshot.Native);

    /// <summary>Lists the names that have requests, in the order of their bytes. A user need not exist any longer.</summary>
    public IEnumerable<string> ListOwners()
    {
        var prefix = OwnerKeys.GetUsage(Generation, string.Empty);
        using var rows = snapshot.Database.CreateCursor(CursorRange.Prefix(prefix), snapshot.Native);
        while (rows.MoveNext())
            yield return Encoding.UTF8.GetString(rows.Key[prefix.Length..]);
    }

    /// <summary>Returns what a user pays for a content; zeros if no request of the user keeps it.</summary>
    public ContentCharge GetCharge(string owner, Cid content) =>
        ContentCharge.Read(snapshot.Database, Generation, content, owner, snapshot.Native);

    /// <summary>Returns a user's pin of a CID, or null.</summary>
    public Pin? Find(string owner, Cid cid) => FindNewest(owner, cid)?.ToOwnedPin(snapshot.Find(cid));

    /// <summary>Returns the newest request of a user for a CID, which stands for its pin; or null.</summary>
    public PinningRequest? FindNewest(string owner, Cid cid) => ListRequests(owner, cid).FirstOrDefault();

    /// <summary>Returns the request by which a user reads a CID: its pin, or else a replaced version that is still kept; or null.</summary>
    public PinningRequest? FindReadable(string owner, Cid cid) => FindNewest(owner, cid) ?? FindKept(owner, cid);

    /// <summary>Returns a hidden request of a user that keeps a CID until its successor has its copies; or null.</summary>
    public PinningRequest? FindKept(string owner, Cid cid) => !cid.IsDefined || GetCharge(owner, cid).Requests == 0
        ? null
        : Read(new KeyBuilder().Begin(Generation, RequestKeys.ByContent).AddContent(cid.Bytes).Span.ToArray(), descending: true)
            .FirstOrDefault(request => request.Owner == owner && request.GetPurpose() is RequestPurpose.Replaced);

    /// <summary>Lists the pins of a user in the order of their CIDs' bytes.</summary>
    public IEnumerable<Pin> List(string owner)
    {
        var prefix = new KeyBuilder().BeginOwner(Generation, owner).Span.ToArray();
        PinningRequest? last = null;
        foreach (var request in Read(prefix))
        {
            if (last is not null && last.Cid != request.Cid)
                yield return last.ToOwnedPin(snapshot.Find(last.Cid));
            last = request;
        }

        if (last is not null)
            yield return last.ToOwnedPin(snapshot.Find(last.Cid));
    }

    /// <summary>Lists the requests of a user for a CID, the newest first; for an undefined CID, all of them. None is hidden.</summary>
    public IEnumerable<PinningRequest> ListRequests(string owner, Cid cid = default) =>
        Read(new KeyBuilder().BeginOwner(Generation, owner).Add(cid.Bytes).Span.ToArray(), descending: true);

    /// <summary>Returns the users whose requests keep a CID pinned.</summary>
    public IReadOnlyCollection<string> GetOwners(Cid cid)
    {
        if (snapshot.Requests.CountFor(cid.Bytes) == 0)
            return [];
        return snapshot.Requests.ListAll(cid).Select(request => request.Owner).Where(owner => owner.Length > 0).ToHashSet();
    }

    /// <summary>
    /// Returns whether only users want a content, all of them have pinned it by its CID, and this peer has seen no copy since they did.
    /// It is false in any doubt, such as for a request that was restored or imported, or that reached this peer late.
    /// </summary>
    public bool IsFirstFetch(Cid cid) => HasOnlyRequests(cid) && ReadByContent(cid).All(each => IsByCid(each) && IsFirstFetch(each));

    /// <summary>Returns whether only users want a content, all have pinned it by its CID, and no copy was measured here.</summary>
    public bool IsRequestedByCid(Cid cid) => HasOnlyRequests(cid) && ReadByContent(cid).All(IsByCid);

    /// <summary>Returns whether this peer has seen a copy of a requested content, or may have missed one.</summary>
    /// <param name="cid">The content.</param>
    /// <param name="unknownUntil">The time, in Unix seconds, up to which a peer that is now silent may have received requests.</param>
    public bool MayHaveHadCopy(Cid cid, long unknownUntil) => snapshot.Requests.GetTally(cid.Bytes).IsSizeFinal
        || (unknownUntil > 0 && ReadByContent(cid).Any(request => request.Id.Created.UnixSeconds <= unknownUntil));

    /// <summary>Returns whether a request is in <see cref="SizeQueue.Fetching"/>.</summary>
    public bool IsFetching(PinningRequestId id)
    {
        using var row = snapshot.Database.Get(new KeyBuilder().BeginQueue(Generation, SizeQueue.Fetching).AddId(id).Span, snapshot.Native);
        return row.Found;
    }

    /// <summary>Lists the requests of a queue, the oldest first.</summary>
    public IEnumerable<PinningRequest> ListQueue(SizeQueue queue, PinningRequestId after = default)
    {
        var key = new KeyBuilder().BeginQueue(Generation, queue);
        return Read(key.Span.ToArray(), key.AddId(after).Add(0).Span.ToArray());
    }

    /// <summary>Lists the contents that <see cref="SharedCharge.FindAncestorToCompare"/> selects, after one of them.</summary>
    public IEnumerable<(Cid Content, string Owner)> ListToCompare((Cid Content, string Owner)? after = null)
    {
        var prefix = new KeyBuilder().BeginComparisons(Generation).Span.ToArray();
        byte[] start = after is var (last, owner) ? [.. new KeyBuilder().GetComparison(Generation, last, owner), 0] : prefix;
        using var rows = snapshot.Database.CreateCursor(CursorRange.FromRange(start, KeyRange.EndOfPrefix(prefix)), snapshot.Native);
        while (rows.MoveNext())
        {
            if (Cid.TryRead(rows.Key[prefix.Length..], out var content, out var length, out _))
                yield return (content, Encoding.UTF8.GetString(rows.Key[(prefix.Length + length)..]));
        }
    }

    /// <summary>Lists the requests that have an expiry, the earliest first.</summary>
    public IEnumerable<PinningRequest> ListExpiring() => Read(new KeyBuilder().BeginExpiry(Generation).Span.ToArray());

    private static bool IsByCid(PinningRequest request) => request is { Owner.Length: > 0, Size: 0, RetainedSize: 0 };

    private bool HasOnlyRequests(Cid cid) => snapshot.Requests.GetTally(cid.Bytes) is { Count: > 0, IsSizeFinal: false }
        && snapshot.Find(cid) is { } pin && ClaimRule.GetOwn(pin) is null;

    private bool IsFirstFetch(PinningRequest request)
    {
        var key = new KeyBuilder().BeginQueue(Generation, SizeQueue.Fetching).AddId(request.Id);
        using var row = snapshot.Database.Get(key.Span, snapshot.Native);
        return row.Found && row.Span.SequenceEqual(OwnerKeys.FirstFetchMark);
    }

    private IEnumerable<PinningRequest> ReadByContent(Cid cid) =>
        Read(new KeyBuilder().Begin(Generation, RequestKeys.ByContent).AddContent(cid.Bytes).Span.ToArray());

    private IEnumerable<PinningRequest> Read(byte[] prefix, byte[]? start = null, bool descending = false) =>
        snapshot.Requests.Read(prefix, start, descending);
}
