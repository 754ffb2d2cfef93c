using Cluster.Pinset;
using Cluster.Pinset.Changes;
using Cluster.Pinset.Records;
using Ipld;

namespace Cluster.Consensus.Placement;

/// <summary>Finds the pins with <c>pin_update</c>. It lists the pinset once, and then reads only its changes. Not thread-safe.</summary>
internal sealed class UpdateFinder(PinStore state)
{
    private const int MaxRecords = 4096;
    private const int MaxBytes = 4 << 20;

    /// <summary>The last change that was read, or the one at which the listing began; null before that.</summary>
    private ulong? _sequence;

    /// <summary>The last pin of a listing that is not complete; otherwise null.</summary>
    private Cid? _listedThrough;

    /// <summary>Whether the last read has left records.</summary>
    public bool HasMore { get; private set; }

    /// <summary>Reads the next records, and returns the updates among them.</summary>
    public List<Cid> Read()
    {
        List<StateChange> changes = [];
        if (_sequence is not { } after || (_listedThrough is null && !state.TryReadChanges(after, MaxRecords, MaxBytes, changes)))
        {
            _sequence = state.Totals.Sequence;
            _listedThrough = default(Cid);
        }

        if (_listedThrough is { } last)
            return List(last);
        _sequence = changes is [.., var newest] ? newest.Sequence : _sequence;
        HasMore = changes.Count == MaxRecords;
        return [.. changes.Where(IsUpdate).Select(static change => PinRecord.Read(change.Record.Span).Cid)];
    }

    private static bool IsUpdate(StateChange change) => change.Kind == ChangeKind.Put && new PinRecordView(change.Record.Span).IsUpdate;

    private List<Cid> List(Cid after)
    {
        List<Cid> updates = [];
        using var snapshot = state.CreateSnapshot();
        using var pins = snapshot.List(new() { After = after });
        var count = 0;
        while (count < MaxRecords && pins.MoveNext())
        {
            count++;
            if (new PinRecordView(pins.Record).IsUpdate)
                updates.Add(pins.Current.Cid);
        }

        HasMore = count == MaxRecords;
        _listedThrough = HasMore ? pins.Current.Cid : (Cid?)null;
        return updates;
    }
}
