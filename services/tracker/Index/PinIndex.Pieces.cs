using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Storage;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    // The stored totals include these rows, because the queues rely on them. Each sender can have only a limited number.
    private readonly ConcurrentDictionary<Cid, TrackedPin> _pieces = [];

    /// <summary>Counts the pieces of unfinished uploads that meet a condition. Thread-safe.</summary>
    public long CountPieces(Func<TrackedPin, bool> condition) => _pieces.Count(piece => condition(piece.Value));

    /// <summary>Counts the items in a state, without the pieces of unfinished uploads. Thread-safe.</summary>
    public long CountContent(TrackedPinState state) => Math.Max(0, Count(state) - CountPieces(piece => piece.State == state));

    private void ReplacePiece(Cid cid, TrackedPin? after)
    {
        if (after is not null && PieceStatus.IsPiece(after.Details.Span))
        {
            _pieces[cid] = after;
            _batch.Put(IndexKeys.Piece(cid), default);
        }
        else if (_pieces.TryRemove(cid, out _))
        {
            _batch.Delete(IndexKeys.Piece(cid));
        }
    }

    private void ReadPieces()
    {
        using var cursor = _database.CreateCursor(CursorRange.Prefix(IndexKeys.Pieces));
        while (cursor.MoveNext())
        {
            if (TryGetCommitted(Cid.FromBytes(cursor.Key[IndexKeys.Pieces.Length..]), out var pin))
                _pieces[pin.Cid] = pin;
        }
    }
}
