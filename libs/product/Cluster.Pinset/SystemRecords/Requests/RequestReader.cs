using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The requests of the Pinning Service API in a snapshot.</summary>
public readonly struct RequestReader(StateSnapshot snapshot)
{
    /// <summary>Numbers of the requests.</summary>
    public RequestTotals Totals => RequestTotals.Read(Database, Generation, Native);

    private Database Database => snapshot.Database;

    private Snapshot Native => snapshot.Native;

    private byte Generation => snapshot.Totals.Generation;

    /// <summary>The pin that stands for a request, or null.</summary>
    public Pin? Find(PinningRequestId id)
    {
        using var value = Database.Get(new KeyBuilder().Begin(Generation, RequestKeys.Requests).AddId(id).Span, Native);
        return value.Found ? PinRecord.Read(value.Span) : null;
    }

    /// <summary>Returns a request, or null.</summary>
    public PinningRequest? FindRequest(PinningRequestId id) =>
        Find(id) is { } entry && PinningRequest.TryFromPin(entry, out var request) ? request : null;

    /// <summary>Number of requests for a content, hidden ones included.</summary>
    public long CountFor(ReadOnlySpan<byte> content) => GetTally(content).Count;

    /// <summary>Returns the tally of a content.</summary>
    public RequestTally GetTally(ReadOnlySpan<byte> content) => RequestTally.Read(Database, Generation, content, Native);

    /// <summary>Lists the requests for a content that are not hidden, the newest first.</summary>
    public IEnumerable<PinningRequest> ListVisible(Cid content) =>
        Read(new KeyBuilder().Begin(Generation, RequestKeys.ByContent).AddContent(content.Bytes).Span.ToArray(), descending: true)
            .Where(static request => !request.IsHidden);

    /// <summary>Lists all requests that keep a content, the oldest first.</summary>
    public IEnumerable<PinningRequest> ListAll(Cid content) =>
        Read(new KeyBuilder().Begin(Generation, RequestKeys.ByContent).AddContent(content.Bytes).Span.ToArray());

    /// <summary>Returns the time at which the last claim for a pin of the pinset expires; zero for never.</summary>
    public GoTime GetExpiry(Pin pin) => RequestedContent.IsMarked(pin) ? ClaimRule.GetExpiry(pin, ListAll(pin.Cid)) : pin.Options.ExpireAt;

    /// <summary>
    /// Returns a pin of the pinset as clients see it, with the result of <see cref="GetExpiry"/>. It must never be replicated, because an
    /// older peer would remove it at that time even if a request has been extended.
    /// </summary>
    public Pin ShowExpiry(Pin pin) => pin with { Options = pin.Options with { ExpireAt = GetExpiry(pin) } };

    /// <summary>Does the same for a record. One that no request keeps is not parsed.</summary>
    public ReadOnlySpan<byte> ShowExpiry(ReadOnlySpan<byte> record) =>
        MarkCodec.MayBeIn(record) && ShowExpiry(PinRecord.Read(record)) is { Options.HasExpiry: true } pin
            ? PinRecord.ToBytes(pin)
            : record;

    /// <summary>Lists the hidden requests that have this <see cref="PinningRequest.Parent"/>.</summary>
    public IEnumerable<PinningRequest> ListChildren(Cid parent) => Read(new KeyBuilder().BeginParent(Generation, parent).Span.ToArray());

    /// <summary>Lists the hidden requests that wait for a request, directly or through others. Each comes after its parent.</summary>
    public IEnumerable<PinningRequest> ListEarlier(PinningRequest successor)
    {
        HashSet<PinningRequestId> seen = [successor.Id];
        var waiting = new Queue<PinningRequestId>(seen);
        while (waiting.TryDequeue(out var id))
        {
            foreach (var earlier in ListChildren(id.ToEntryCid()).Where(each => seen.Add(each.Id)))
            {
                waiting.Enqueue(earlier.Id);
                yield return earlier;
            }
        }
    }

    /// <summary>Lists the replaced versions whose content stays pinned until a request has its copies, the newest first.</summary>
    public IEnumerable<PinningRequest> ListKeptVersions(PinningRequest successor)
    {
        var state = snapshot;
        return ListEarlier(successor)
            .Where(each => each.GetPurpose() is RequestPurpose.Replaced && each.Cid != successor.Cid)
            .Where(each => state.Find(each.HeldCid) is not null)
            .DistinctBy(static each => each.Cid);
    }

    /// <summary>Lists the hidden requests that keep a replaced version until its successor has its copies.</summary>
    public IEnumerable<PinningRequest> ListReplaced() =>
        Read(new KeyBuilder().Begin(Generation, RequestKeys.ByParent).Add(1).Span.ToArray());

    /// <summary>Lists the requests for the pieces of one sender's uploads, or with null for those of all senders.</summary>
    internal IEnumerable<PinningRequest> ListPieces(string? sender = null) => Read(GetPiecePrefix(sender));

    /// <summary>Counts the pieces of one sender without reading their requests.</summary>
    internal int CountPieces(string sender)
    {
        using var rows = Database.CreateCursor(CursorRange.Prefix(GetPiecePrefix(sender)), Native);
        var count = 0;
        while (rows.MoveNext())
            count++;
        return count;
    }

    private byte[] GetPiecePrefix(string? sender)
    {
        var key = new KeyBuilder().BeginParent(Generation, UploadPiece.GetParent(sender ?? string.Empty, string.Empty));
        return key.Span[..^(UploadPiece.HashBytes * (sender is null ? 2 : 1))].ToArray();
    }

    /// <summary>Lists the IDs of the hidden requests that keep versions of sites.</summary>
    internal IEnumerable<PinningRequestId> ListIdsOfSites()
    {
        var prefix = new KeyBuilder().BeginParent(Generation, SiteRecordCodec.GetSiteCid(Guid.Empty)).Span[..^SiteRecordCodec.KeyLength];
        using var rows = Database.CreateCursor(CursorRange.Prefix(prefix), Native, fillCache: false);
        while (rows.MoveNext())
            yield return PinningRequestId.FromBytes(rows.Key[^PinningRequestId.Size..]);
    }

    /// <summary>Returns the request that has replaced a hidden one; null if it is gone.</summary>
    public PinningRequest? FindSuccessor(PinningRequest replaced) =>
        PinningRequestId.TryFromEntry(replaced.Parent.Bytes, out var id) ? FindRequest(id) : null;

    /// <summary>Requests made from one time (included) to another (excluded), in microseconds since 1970, the newest first.</summary>
    public RequestCursor List(long from = 0, long to = long.MaxValue)
    {
        var start = new KeyBuilder().Begin(Generation, RequestKeys.Requests).AddId(PinningRequestId.Lowest(from)).Span.ToArray();
        var end = to == long.MaxValue
            ? new KeyBuilder().Begin(Generation, RequestKeys.Requests + 1).Span
            : new KeyBuilder().Begin(Generation, RequestKeys.Requests).AddId(PinningRequestId.Lowest(to)).Span;
        return new RequestCursor(Database.CreateCursor(CursorRange.FromRange(start, end), Native, fillCache: false), 2);
    }

    /// <summary>Ids of the requests for a content, the newest first.</summary>
    public RequestCursor ListFor(Cid content)
    {
        var prefix = new KeyBuilder().Begin(Generation, RequestKeys.ByContent).AddContent(content.Bytes).Span;
        return new RequestCursor(Database.CreateCursor(CursorRange.Prefix(prefix), Native), prefix.Length);
    }

    /// <summary>Contents whose pins may need a write, in the order of their bytes: see <see cref="ClaimRule.NeedsReview"/>.</summary>
    public IReadOnlyList<Cid> ListToReview(int max, Cid after = default)
    {
        var cids = new List<Cid>();
        var prefix = new KeyBuilder().Begin(Generation, RequestKeys.ToReview).Span;
        var range = CursorRange.FromRange([.. prefix, .. after.Bytes, 0], KeyRange.EndOfPrefix(prefix));
        using var cursor = Database.CreateCursor(range, Native);
        while (cids.Count < max && cursor.MoveNext())
            cids.Add(Cid.FromBytes(cursor.Key[2..]));
        return cids;
    }

    /// <summary>Lists the requests of an index whose keys end with their ids.</summary>
    internal IEnumerable<PinningRequest> Read(byte[] prefix, byte[]? start = null, bool descending = false)
    {
        using var rows = Database.CreateCursor(CursorRange.FromRange(start ?? prefix, KeyRange.EndOfPrefix(prefix)), Native);
        while (descending ? rows.MovePrevious() : rows.MoveNext())
            yield return FindRequest(PinningRequestId.FromBytes(rows.Key[^PinningRequestId.Size..]))!;
    }
}
