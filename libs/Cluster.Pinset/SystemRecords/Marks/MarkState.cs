using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The marks of a pinset, in memory: there are two for each peer at most. Thread-safe.</summary>
public sealed class MarkState
{
    private volatile Mark[] _all = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>All marks, expired ones included.</summary>
    public IReadOnlyList<Mark> All => _all;

    /// <summary>A task that completes at the next change.</summary>
    public Task WhenChanged => Volatile.Read(ref _changed).Task;

    /// <summary>Returns a mark unless it has expired.</summary>
    public Mark? Find(MarkType type, PeerId peer, DateTimeOffset now)
    {
        foreach (var mark in _all)
        {
            if (mark.Type == type && mark.Peer == peer && mark.IsActive(now))
                return mark;
        }

        return null;
    }

    /// <summary>Returns the peers that have an unexpired mark of a type.</summary>
    public IReadOnlyList<PeerId> GetPeers(MarkType type, DateTimeOffset now) =>
        [.. _all.Where(mark => mark.Type == type && mark.IsActive(now)).Select(static mark => mark.Peer)];

    /// <summary>Returns whether a peer must get no new copies.</summary>
    public bool IsClosed(PeerId peer, TimeProvider timeProvider) => _all.Length > 0 && timeProvider.GetUtcNow() is var now
        && (Find(MarkType.Drain, peer, now) ?? Find(MarkType.Maintenance, peer, now)) is not null;

    internal void Load(PinStore store)
    {
        var marks = new List<Mark>();

        // A version that knew no marks has stored them as pins.
        foreach (var (kind, offset) in new[] { (MarkKind.RowKind, 0), (StateKeys.Pins, sizeof(ulong)) })
        {
            var prefix = new KeyBuilder().Begin(store.Totals.Generation, kind).Add(Mark.CidPrefix);
            using var rows = store.Database.CreateCursor(CursorRange.Prefix(prefix.Span));
            while (rows.MoveNext())
            {
                if (Mark.FromPin(PinRecord.Read(rows.Value[offset..])) is { } mark)
                    marks.Add(mark);
            }
        }

        _all = [.. marks];
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }
}
