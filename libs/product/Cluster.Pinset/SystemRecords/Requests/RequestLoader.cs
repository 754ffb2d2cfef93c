using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The requests of the Pinning Service API in a replacement of the state.</summary>
internal sealed class RequestLoader(Database database, WriteBatch batch, byte generation) : ISystemRecordLoader
{
    private readonly KeyBuilder _key = new();
    private bool _hasRequests;

    public bool TryAdd(Pin entry)
    {
        if (!PinningRequest.TryFromPin(entry, out var request))
            return false;
        _key.Begin(generation, RequestKeys.Requests).AddId(request!.Id);
        if (database.GetBytes(_key.Span) is { } earlier && PinningRequest.TryFromPin(PinRecord.Read(earlier), out var old))
            batch.Delete(new KeyBuilder().Begin(generation, RequestKeys.ByContent).AddContent(old!.HeldCid.Bytes).AddId(old.Id).Span);
        batch.Put(_key.Span, PinRecord.ToBytes(entry));
        batch.Put(_key.Begin(generation, RequestKeys.ByContent).AddContent(request.HeldCid.Bytes).AddId(request.Id).Span, default);
        _hasRequests = true;
        return true;
    }

    public void OnPinAdded(Pin pin)
    {
        if (pin.Basis is not null || RequestedContent.IsMarked(pin))
            batch.Put(_key.Begin(generation, RequestKeys.ToReview).Add(pin.Cid.Bytes).Span, default);
    }

    public void Finish()
    {
        if (_hasRequests)
            RequestIndexBuilder.Build(database, generation);
    }
}
