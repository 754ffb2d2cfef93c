using System.Buffers.Binary;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The requests of the Pinning Service API in a replacement of the state.</summary>
internal sealed class RequestLoader(Database database, WriteBatch batch, byte generation, Action writeIfFull) : ISystemRecordLoader
{
    private readonly KeyBuilder _key = new();
    private bool _hasOwners;

    public bool TryAdd(Pin entry)
    {
        if (!PinningRequest.TryFromPin(entry, out var request))
            return false;
        _key.Begin(generation, RequestKeys.Requests).AddId(request!.Id);
        if (database.GetBytes(_key.Span) is { } earlier && PinningRequest.TryFromPin(PinRecord.Read(earlier), out var old))
            batch.Delete(new KeyBuilder().Begin(generation, RequestKeys.ByContent).AddContent(old!.HeldCid.Bytes).AddId(old.Id).Span);
        batch.Put(_key.Span, PinRecord.ToBytes(entry));
        batch.Put(_key.Begin(generation, RequestKeys.ByContent).AddContent(request.HeldCid.Bytes).AddId(request.Id).Span, default);
        _hasOwners |= request.Owner.Length > 0;
        return true;
    }

    public void OnPinAdded(Pin pin)
    {
        if (RequestedContent.IsMarked(pin))
            batch.Put(_key.Begin(generation, RequestKeys.Unsettled).Add(pin.Cid.Bytes).Span, default);
    }

    public void Finish()
    {
        var totals = default(RequestTotals);
        var range = CursorRange.Prefix(_key.Begin(generation, RequestKeys.ByContent).Span);
        using (var cursor = database.CreateCursor(range, fillCache: false))
        {
            var content = Array.Empty<byte>();
            var count = 0L;
            while (cursor.MoveNext())
            {
                var next = cursor.Key[4..^PinningRequestId.Size];
                if (!next.SequenceEqual(content))
                {
                    totals = Add(totals, content, count);
                    (content, count) = (next.ToArray(), 0);
                }

                count++;
            }

            totals = Add(totals, content, count);
        }

        if (_hasOwners)
            OwnerIndexWriter.Rebuild(database, generation);
        if (totals.Requests > 0)
            totals.Write(batch, generation);
    }

    private RequestTotals Add(RequestTotals totals, byte[] content, long count)
    {
        if (count == 0)
            return totals;
        Span<byte> number = stackalloc byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(number, count);
        batch.Put(_key.Begin(generation, RequestKeys.Counts).Add(content).Span, number);
        using var value = database.Get(_key.Begin(generation, StateKeys.Pins).Add(content).Span);
        var pin = value.Found ? new PinRecordView(value.Span[8..]) : default;
        var pinned = value.Found && pin.Type == PinType.Data;
        _key.Begin(generation, RequestKeys.Unsettled).Add(content);
        if (pinned && pin.HasExpiry)
            batch.Put(_key.Span, default);
        else
            batch.Delete(_key.Span);
        writeIfFull();
        return new RequestTotals(totals.Requests + count, totals.Contents + (pinned ? 1 : 0), totals.Unpinned + (pinned ? 0 : count));
    }
}
