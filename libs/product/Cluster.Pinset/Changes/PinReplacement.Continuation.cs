using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;

namespace Cluster.Pinset;

public sealed partial class PinReplacement
{
    /// <summary>
    /// Finishes with a later state of the same pinset, such as a Raft snapshot. The epoch stays, and pins that the new state lacks are
    /// logged as removed. Nothing else may change the pinset meanwhile.
    /// </summary>
    public void FinishAsContinuation()
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        Write(Durability.Buffered);
        var removals = 0UL;
        using var old = _store.CreateSnapshot();
        foreach (var pending in old.ListRemovals(_store.Unpins.PendingAfter))
            LogRemoval(pending.Sequence, pending.Record.Span);

        var now = _store.Options.TimeProvider.GetUtcNow();
        using var oldPins = old.List();
        using var newPins = _store.Database.CreateCursor(
            CursorRange.Prefix(_key.Begin(_after.Generation, StateKeys.Pins).Span), fillCache: false);
        newPins.MoveNext();
        while (oldPins.MoveNext())
        {
            var cid = new PinRecordView(oldPins.Record).Cid;
            while (newPins.IsValid && newPins.Key[2..].SequenceCompareTo(cid) < 0)
                newPins.MoveNext();
            if (!newPins.IsValid || !newPins.Key[2..].SequenceEqual(cid))
            {
                _store.History.Add(_batch, cid, oldPins.Record, now);
                LogRemoval(++_sequence, oldPins.Record);
            }
        }

        RecordRemovedRequests(old, now);

        // A copy: lookups notice a replacement by the identity of this array.
        Finish(_before.Epoch.ToArray(), removals);

        void LogRemoval(ulong sequence, ReadOnlySpan<byte> record)
        {
            _batch.Put(_key.Begin(_after.Generation, StateKeys.Removals).AddNumber(sequence).Span, record);
            removals++;
            if (_batch.SizeInBytes > _store.Options.ReplacementBatchBytes)
                Write(Durability.Buffered);
        }
    }

    private void RecordRemovedRequests(StateSnapshot old, DateTimeOffset now)
    {
        using var requests = old.Requests.List();
        while (requests.MoveNext())
        {
            if (_store.Database.Contains(_key.Begin(_after.Generation, RequestKeys.Requests).AddId(requests.Id).Span))
                continue;
            _store.History.Requests.Add(_batch, old.Requests.FindRequest(requests.Id)!, now);
            WriteIfFull();
        }
    }
}
