using System.Buffers.Binary;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The requests of the Pinning Service API in a transaction, and the pins that they keep in the pinset.</summary>
public sealed class RequestWriter : ISystemRecordWriter
{
    private readonly PinStore _store;
    private readonly PinTransaction _transaction;
    private readonly byte _generation;
    private readonly KeyBuilder _key = new();
    private readonly Dictionary<PinningRequestId, RequestChange> _changes = [];
    private readonly Dictionary<Cid, long> _requestCounts = []; // by content
    private readonly HashSet<Cid> _touchedContents = [];
    private readonly HashSet<Cid> _newLastingPins = []; // without an expiry, and written once
    private readonly ListIndexWriter? _lists;
    private RequestTotals _requests;
    private bool _unsettled;
    private bool _hasStoredUnpinned; // if not, a content without a pin has no stored request
    private OwnerIndexWriter? _owners;

    internal RequestWriter(PinStore store, PinTransaction transaction)
    {
        _store = store;
        _transaction = transaction;
        _generation = store.Totals.Generation;
        _requests = store.Requests.Totals;
        _hasStoredUnpinned = _requests.Unpinned > 0;
        _lists = store.Lists.CreateWriter(transaction.Batch);
    }

    private WriteBatch Batch => _transaction.Batch;

    /// <summary>
    /// Whether the pin of a content does not fit its requests: it is there for them alone and there is none, or it expires while there
    /// is one.
    /// </summary>
    /// <param name="content">The content.</param>
    /// <param name="now">The time, for pins that had an expiry before the first request.</param>
    /// <param name="pin">What is to be put in its place; null when it is to be removed.</param>
    public bool TrySettle(Cid content, GoTime now, out Pin? pin)
    {
        pin = null;
        if (_transaction.Find(content) is not { Type: PinType.Data } present)
            return false;
        if (CountRequests(content) > 0)
        {
            if (!present.Options.HasExpiry)
                return false;
            pin = RequestedContent.Mark(present);
            return true;
        }

        if (!RequestedContent.IsMarked(present))
            return false;
        pin = RequestedContent.Release(present, now);
        return true;
    }

    /// <summary>Takes a content off the list of those to be settled; the commit puts it there again if it still is.</summary>
    public void Touch(Cid content)
    {
        Batch.Delete(_key.Begin(_generation, RequestKeys.Unsettled).Add(content.Bytes).Span);
        _touchedContents.Add(content);
    }

    bool ISystemRecordWriter.TryPut(Pin entry)
    {
        if (!PinningRequest.TryFromPin(entry, out var request))
            return false;
        TryRemove(entry.Cid, null);
        var record = PinRecord.ToBytes(entry);
        Batch.Put(_key.Begin(_generation, RequestKeys.Requests).AddId(request!.Id).Span, record);
        Batch.Put(_key.Begin(_generation, RequestKeys.ByContent).AddContent(request.HeldCid.Bytes).AddId(request.Id).Span, default);
        _changes[request.Id] = _changes.GetValueOrDefault(request.Id) with { After = request };
        Count(request.HeldCid, 1);
        return true;
    }

    bool ISystemRecordWriter.TryRemove(Cid entry) => TryRemove(entry, null);

    internal bool TryRemove(Cid entry, string? remover)
    {
        if (!PinningRequestId.TryFromEntry(entry.Bytes, out var id))
            return false;
        if (!_changes.TryGetValue(id, out var change)
            && _store.Database.GetBytes(_key.Begin(_generation, RequestKeys.Requests).AddId(id).Span) is { } record
            && PinningRequest.TryFromPin(PinRecord.Read(record), out var stored))
        {
            change = new RequestChange(stored, stored);
        }

        if (change.After is not { } request)
            return false;
        Batch.Delete(_key.Begin(_generation, RequestKeys.Requests).AddId(id).Span);
        Batch.Delete(_key.Begin(_generation, RequestKeys.ByContent).AddContent(request.HeldCid.Bytes).AddId(id).Span);
        _changes[id] = change with { After = null, Remover = remover };
        Count(request.HeldCid, -1);
        return true;
    }

    /// <summary>Number of requests for a content, as this transaction leaves it.</summary>
    private long CountRequests(Cid content)
    {
        if (_requestCounts.TryGetValue(content, out var count))
            return count;
        if (_requests.Requests == 0)
            return 0;
        using var value = _store.Database.Get(_key.Begin(_generation, RequestKeys.Counts).Add(content.Bytes).Span);
        return value.Found ? BinaryPrimitives.ReadInt64LittleEndian(value.Span) : 0;
    }

    private void Count(Cid content, int change)
    {
        var pinned = _transaction.IsData(content);
        var before = pinned || _hasStoredUnpinned ? CountRequests(content) : _requestCounts.GetValueOrDefault(content);
        var after = before + change;
        _requests = new RequestTotals(
            _requests.Requests + change,
            _requests.Contents + (pinned ? (after > 0 ? 1 : 0) - (before > 0 ? 1 : 0) : 0),
            _requests.Unpinned + (pinned ? 0 : change));
        _requestCounts[content] = after;
        _touchedContents.Add(content);
    }

    void ISystemRecordWriter.OnPinChanged(Cid content, bool wasData, Pin? pin)
    {
        _lists?.OnPinChanged(content, pin);
        var isData = pin?.Type == PinType.Data;
        if (!_newLastingPins.Remove(content) && isData && !wasData && !pin!.Options.HasExpiry && _requestCounts.ContainsKey(content))
            _newLastingPins.Add(content);
        if (isData && pin!.Options.Metadata?.ContainsKey(RequestedContent.Key) == true)
            _touchedContents.Add(content);
        if (_requests.Requests == 0 || (!wasData && _requests.Unpinned == 0) || CountRequests(content) is not (> 0 and var count))
            return;
        _touchedContents.Add(content);
        if (wasData == isData)
            return;
        _hasStoredUnpinned |= !isData;
        _requests = isData
            ? _requests with { Contents = _requests.Contents + 1, Unpinned = _requests.Unpinned - count }
            : _requests with { Contents = _requests.Contents - 1, Unpinned = _requests.Unpinned + count };
    }

    void ISystemRecordWriter.Prepare()
    {
        Span<byte> number = stackalloc byte[8];
        foreach (var (content, count) in _requestCounts)
        {
            _key.Begin(_generation, RequestKeys.Counts).Add(content.Bytes);
            BinaryPrimitives.WriteInt64LittleEndian(number, count);
            if (count == 0)
                Batch.Delete(_key.Span);
            else
                Batch.Put(_key.Span, number);
        }

        foreach (var content in _touchedContents)
        {
            // The usual case needs no read. Should an earlier pin have left a row, the next settling drops it.
            if (_newLastingPins.Contains(content) && _requestCounts[content] > 0)
                continue;
            var isUnsettled = TrySettle(content, GoTime.Zero, out _);
            _unsettled |= isUnsettled;
            _key.Begin(_generation, RequestKeys.Unsettled).Add(content.Bytes);
            if (isUnsettled)
                Batch.Put(_key.Span, default);
            else if (_store.Database.Contains(_key.Span))
                Batch.Delete(_key.Span);
        }

        if (_requestCounts.Count > 0 || _touchedContents.Count > 0)
            _requests.Write(Batch, _generation);
        foreach (var change in _changes.Values)
        {
            if (change is { Before.Owner.Length: > 0 } or { After.Owner.Length: > 0 })
                (_owners ??= new(_store.Database, Batch, _generation)).Apply(change, _store.Options.TimeProvider.GetUtcNow());
        }

        if (_owners is not null)
            _transaction.Events.AddRange(Journal.RequestEntries.Create(_changes.Values));
        _owners?.Finish();
        _lists?.Apply(_changes, _requestCounts);
    }

    void ISystemRecordWriter.Publish()
    {
        _store.Requests.Publish(_requests, _unsettled);
        if (_owners is not null)
            _store.Owners.Signal();
    }
}
