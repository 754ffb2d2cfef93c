using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Journal;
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
    private readonly Dictionary<Cid, RequestTally> _changedTallies = [];
    private readonly Dictionary<Cid, TouchedContent> _touchedContents = [];
    private readonly bool _hasStoredRequests;
    private readonly ListIndexWriter? _lists;
    private RequestTotals _requests;
    private bool _reviewDue;
    private bool _hasStoredUnpinned; // if not, a content without a pin has no stored request
    private (Cid Content, RequestTally Tally) _lastRead = (default, RequestTally.Empty);
    private bool _hasOwnedOrHiddenChanges;

    internal RequestWriter(PinStore store, PinTransaction transaction)
    {
        _store = store;
        _transaction = transaction;
        _generation = store.Totals.Generation;
        _requests = store.Requests.Totals;
        _hasStoredRequests = _requests.Requests > 0;
        _hasStoredUnpinned = _requests.Unpinned > 0;
        _lists = store.Lists.CreateWriter(transaction.Batch);
    }

    /// <summary>The requests that this transaction has written or removed.</summary>
    internal IReadOnlyDictionary<PinningRequestId, RequestChange> Changes => _changes;

    private WriteBatch Batch => _transaction.Batch;

    /// <summary>
    /// The rule of a Raft cluster before <see cref="PinTransaction.ComputesPins"/>: whether the pin of a content does not fit its requests,
    /// because it is there for them alone and there is none, or it expires while there is one.
    /// </summary>
    /// <param name="content">The content.</param>
    /// <param name="now">The time, for pins that had an expiry before the first request.</param>
    /// <param name="pin">What is to be put in its place; null when it is to be removed.</param>
    public bool TryReview(Cid content, GoTime now, out Pin? pin)
    {
        pin = null;
        if (_transaction.Find(content) is not { Type: PinType.Data } present)
            return false;
        if (GetTally(content).Count > 0)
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

    /// <summary>Takes a content off the list of those to be reviewed; the commit puts it there again if it still is.</summary>
    public void Touch(Cid content) => _touchedContents[content] = _touchedContents.GetValueOrDefault(content) with { MayBeListed = true };

    /// <summary>Returns the tally of a content, as this transaction leaves it.</summary>
    public RequestTally GetTally(Cid content) => GetTally(content, isPinned: true);

    /// <summary>Returns a request as this transaction leaves it, or null.</summary>
    public PinningRequest? Find(PinningRequestId id) => GetChange(id).After;

    /// <summary>Returns the tally of a content. If the caller knows that it is not pinned, that usually saves the read.</summary>
    internal RequestTally GetTally(Cid content, bool isPinned)
    {
        if (_changedTallies.TryGetValue(content, out var tally))
            return tally;
        if (!_hasStoredRequests || (!isPinned && !_hasStoredUnpinned))
            return RequestTally.Empty;
        if (_lastRead.Content != content)
            _lastRead = (content, RequestTally.Read(_store.Database, _generation, content.Bytes));
        return _lastRead.Tally;
    }

    /// <summary>Returns whether an entry is that of a request which is stored with the same values.</summary>
    internal bool Contains(Pin entry) => PinningRequest.TryFromPin(entry, out var request) && Find(request!.Id) is { } present
        && PinRecord.ToBytes(present.ToPin()).AsSpan().SequenceEqual(PinRecord.ToBytes(request.ToPin()));

    bool ISystemRecordWriter.TryPut(Pin entry)
    {
        if (!PinningRequest.TryFromPin(entry, out var request))
            return false;
        var change = GetChange(request!.Id);
        if (change.After is { } replaced)
            WriteRows(replaced, null);
        WriteRows(request, PinRecord.ToBytes(entry));
        var author = entry.Author.Length > 0 ? entry.Author : null;
        _changes[request.Id] = change with { After = request, Author = author, KeyId = _transaction.KeyId };
        if (change.After is { } earlier && earlier.HeldCid != request.HeldCid)
            RecomputePin(earlier.HeldCid);
        RecomputePin(request.HeldCid);
        return true;
    }

    bool ISystemRecordWriter.TryRemove(Cid entry) => TryRemove(entry, null);

    internal bool TryRemove(Cid entry, string? remover)
    {
        if (!PinningRequestId.TryFromEntry(entry.Bytes, out var id) || GetChange(id) is not { After: { } request } change)
            return false;
        WriteRows(request, null);
        _changes[id] = change with { After = null, Author = remover, KeyId = _transaction.KeyId };
        RecomputePin(request.HeldCid);
        return true;
    }

    void ISystemRecordWriter.OnPinChanged(Cid content, bool wasData, Pin? pin)
    {
        _lists?.OnPinChanged(content, wasData, pin);
        var isData = pin is not null && ClaimRule.CanBeRequested(pin.Type);
        var count = GetTally(content, wasData).Count;
        var isComputed = count > 0 || pin?.Basis is not null
            || (isData && MarkCodec.IsIn(pin!.Options.Metadata));
        if (!isComputed && !_touchedContents.ContainsKey(content))
            return;
        var touched = _touchedContents.TryGetValue(content, out var earlier) ? earlier : new TouchedContent(MayBeListed: wasData);
        _touchedContents[content] = touched with { Written = pin, WasUnpinned = touched.WasUnpinned || (wasData && !isData) };
        if (count == 0 || wasData == isData)
            return;
        _hasStoredUnpinned |= !isData;
        _requests = isData
            ? _requests with { Contents = _requests.Contents + 1, Unpinned = _requests.Unpinned - count }
            : _requests with { Contents = _requests.Contents - 1, Unpinned = _requests.Unpinned + count };
    }

    void ISystemRecordWriter.Prepare()
    {
        foreach (var (content, tally) in _changedTallies)
            tally.Write(Batch, _generation, content.Bytes);
        if (_changes.Count > 0)
            WriteChanges();
        foreach (var (content, touched) in _touchedContents)
        {
            var pin = touched.Written ?? _transaction.Find(content);
            WriteReviewRow(content, pin, touched.MayBeListed);
            if (pin is null && touched.WasUnpinned && GetTally(content).Count > 0)
                ReportUnpin(content);
        }

        if (_touchedContents.Count > 0)
            _requests.Write(Batch, _generation);
        _lists?.Apply(_changes, _changedTallies);
    }

    void ISystemRecordWriter.Publish()
    {
        _store.Requests.Publish(_requests, _reviewDue);
        if (_hasOwnedOrHiddenChanges)
            _store.Owners.Signal();
    }

    private RequestChange GetChange(PinningRequestId id)
    {
        if (_changes.TryGetValue(id, out var change) || !_hasStoredRequests)
            return change;
        return _store.Database.GetBytes(_key.Begin(_generation, RequestKeys.Requests).AddId(id).Span) is { } record
            && PinningRequest.TryFromPin(PinRecord.Read(record), out var stored) ? new RequestChange(stored, stored) : default;
    }

    /// <summary>Adds a request with its record to the rows and the counts, or removes it if the record is null.</summary>
    private void WriteRows(PinningRequest request, byte[]? record)
    {
        var (content, change) = (request.HeldCid, record is null ? -1 : 1);
        Write(_key.Begin(_generation, RequestKeys.Requests), record);
        Write(_key.Begin(_generation, RequestKeys.ByContent).AddContent(content.Bytes), default);
        if (request.IsHidden)
            Write(_key.BeginParent(_generation, request.Parent), default);

        var isPinned = _transaction.Find(content) is { } pin && ClaimRule.CanBeRequested(pin.Type);
        var before = GetTally(content, isPinned);
        var after = _changedTallies[content] = before.Add(request, change);
        _requests = new RequestTotals(
            _requests.Requests + change,
            _requests.Contents + (isPinned ? Math.Sign(after.Count) - Math.Sign(before.Count) : 0),
            _requests.Unpinned + (isPinned ? 0 : change));
        _touchedContents.TryAdd(content, new TouchedContent(MayBeListed: isPinned));

        void Write(KeyBuilder key, ReadOnlySpan<byte> value)
        {
            if (change > 0)
                Batch.Put(key.AddId(request.Id).Span, value);
            else
                Batch.Delete(key.AddId(request.Id).Span);
        }
    }

    private void RecomputePin(Cid content)
    {
        if (_transaction.ComputesPins && _transaction.Find(content) is { } shown && ClaimRule.CanBeRequested(shown.Type))
            _transaction.PutIfChanged(ClaimRule.GetStored(shown), ClaimRule.GetOwn(shown));
    }

    private void WriteReviewRow(Cid content, Pin? pin, bool mayBeListed)
    {
        var needsReview = pin is not null && (_transaction.ComputesPins
            ? ClaimRule.CanBeRequested(pin.Type) && ClaimRule.NeedsReview(pin, GetTally(content))
            : TryReview(content, GoTime.Zero, out _));
        _reviewDue |= needsReview;
        _key.Begin(_generation, RequestKeys.ToReview).Add(content.Bytes);

        // Should an earlier pin of the CID have left a row, the next review drops it.
        if (needsReview)
            Batch.Put(_key.Span, default);
        else if (mayBeListed && _store.Database.Contains(_key.Span))
            Batch.Delete(_key.Span);
    }

    /// <summary>Writes the index of owners, the events and the history for the changed requests.</summary>
    private void WriteChanges()
    {
        var now = _store.Options.TimeProvider.GetUtcNow();
        OwnerIndexWriter? owners = null;
        foreach (var change in _changes.Values)
        {
            _hasOwnedOrHiddenChanges |= change.After is { IsHidden: true };
            if (change is { Before.Owner.Length: > 0 } or { After.Owner.Length: > 0 })
                (owners ??= new(_store.Database, Batch, _generation, GetTally)).Apply(change, now, IsNewContent(change));
        }

        _store.History.Requests.Add(Batch, _changes.Values, now);
        if (owners is null)
            return;
        _hasOwnedOrHiddenChanges = true;
        owners.Finish();
        _transaction.Events.AddRange(RequestEntries.Create(_changes.Values));
    }

    /// <summary>Returns whether a new request is for content that no stored request can be for.</summary>
    private bool IsNewContent(RequestChange change) =>
        change is { Before: null, After: { } request } && !_hasStoredUnpinned && !_touchedContents[request.HeldCid].MayBeListed;

    /// <summary>Tells the owners of the requests for a content that an administrator has unpinned it.</summary>
    private void ReportUnpin(Cid content)
    {
        using var stored = _store.CreateSnapshot();
        var owned = stored.Requests.ListVisible(content)
            .Where(request => request.Owner.Length > 0 && Find(request.Id) is { IsHidden: false });
        foreach (var request in owned.DistinctBy(request => request.Owner))
            _transaction.Events.Add(RequestEntries.CreateFailure(request, RequestStatus.GetFailure(request, content: null)!));
    }

    /// <summary>A content whose pin or requests this transaction has changed.</summary>
    /// <param name="MayBeListed">Whether it had a pin before, and so may have a row among those to review.</param>
    /// <param name="Written">The pin that this transaction has written last, if any.</param>
    /// <param name="WasUnpinned">Whether this transaction has removed its pin.</param>
    private readonly record struct TouchedContent(bool MayBeListed, Pin? Written = null, bool WasUnpinned = false);
}
