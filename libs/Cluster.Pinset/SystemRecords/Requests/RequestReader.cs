using System.Buffers.Binary;
using Cluster.Model;
using Cluster.Model.PinningService;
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

    /// <summary>Number of requests for a content.</summary>
    public long CountFor(ReadOnlySpan<byte> content)
    {
        using var value = Database.Get(new KeyBuilder().Begin(Generation, RequestKeys.Counts).Add(content).Span, Native);
        return value.Found ? BinaryPrimitives.ReadInt64LittleEndian(value.Span) : 0;
    }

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

    /// <summary>Contents whose pins do not fit their requests: see <see cref="RequestWriter.TrySettle"/>.</summary>
    public IReadOnlyList<Cid> Unsettled(int max)
    {
        var cids = new List<Cid>();
        using var cursor = Database.CreateCursor(
            CursorRange.Prefix(new KeyBuilder().Begin(Generation, RequestKeys.Unsettled).Span), Native);
        while (cids.Count < max && cursor.MoveNext())
            cids.Add(Cid.FromBytes(cursor.Key[2..]));
        return cids;
    }
}
