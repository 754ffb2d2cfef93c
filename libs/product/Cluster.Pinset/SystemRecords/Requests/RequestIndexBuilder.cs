using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>
/// Builds the local indexes of the stored requests, for a new state or for one that an older version has written. The totals come last
/// and name the version of the indexes, so a build that is killed is repeated.
/// </summary>
internal sealed class RequestIndexBuilder(Database database, WriteBatch batch, byte generation)
{
    private const int MaxBatchRows = 10_000;

    private readonly KeyBuilder _key = new();

    public static void Build(Database database, byte generation)
    {
        using var batch = new WriteBatch();
        var totals = new RequestIndexBuilder(database, batch, generation).WriteTallies();
        OwnerIndexWriter.Rebuild(database, generation);
        batch.DeletePrefix(ListKeys.GetPrefix(generation));
        ClaimMigration.Schedule(batch, generation);
        totals.Write(batch, generation);
        database.Write(batch, Durability.Synced);
    }

    private RequestTotals WriteTallies()
    {
        batch.DeletePrefix(_key.Begin(generation, RequestKeys.ByParent).Span);
        var totals = default(RequestTotals);
        var content = default(Cid);
        var tally = RequestTally.Empty;
        foreach (var request in ListByContent())
        {
            if (request.HeldCid != content)
            {
                totals = WriteTally(content, tally, totals);
                content = request.HeldCid;
                var earlier = RequestTally.Read(database, generation, content.Bytes);
                tally = RequestTally.Empty with { Size = earlier.Size, IsSizeFinal = earlier.IsSizeFinal };
            }

            var size = tally.IsSizeFinal ? tally.Size : Math.Max(tally.Size, OwnerIndexWriter.ReadOlderSize(database, generation, request));
            tally = tally.Add(request, 1) with { Size = size };
            if (request.IsHidden)
                batch.Put(_key.BeginParent(generation, request.Parent).AddId(request.Id).Span, default);
        }

        totals = WriteTally(content, tally, totals);
        Flush();
        return totals;
    }

    private IEnumerable<PinningRequest> ListByContent()
    {
        using var rows = database.CreateCursor(CursorRange.Prefix(_key.Begin(generation, RequestKeys.ByContent).Span), fillCache: false);
        while (rows.MoveNext())
        {
            var record = database.GetBytes(_key.Begin(generation, RequestKeys.Requests).Add(rows.Key[^PinningRequestId.Size..]).Span);
            if (record is not null && PinningRequest.TryFromPin(PinRecord.Read(record), out var request))
                yield return request!;
        }
    }

    private RequestTotals WriteTally(Cid content, RequestTally tally, RequestTotals totals)
    {
        if (tally.Count == 0)
            return totals;
        tally.Write(batch, generation, content.Bytes);
        var row = database.GetBytes(_key.Begin(generation, StateKeys.Pins).Add(content.Bytes).Span);
        var pin = row is null ? null : PinRecord.Read(row.AsSpan(sizeof(ulong)));
        var isPinned = pin is not null && ClaimRule.CanBeRequested(pin.Type);
        _key.Begin(generation, RequestKeys.ToReview).Add(content.Bytes);
        if (isPinned && ClaimRule.NeedsReview(pin!, tally))
            batch.Put(_key.Span, default);
        else
            batch.Delete(_key.Span);
        if (batch.Count >= MaxBatchRows)
            Flush();
        return new(totals.Requests + tally.Count, totals.Contents + (isPinned ? 1 : 0), totals.Unpinned + (isPinned ? 0 : tally.Count));
    }

    private void Flush()
    {
        database.Write(batch, Durability.Buffered);
        batch.Clear();
    }
}
