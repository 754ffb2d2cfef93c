using Cluster.Storage;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using Google.Protobuf;
using Ipld;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    private readonly HashSet<Cid> _pendingMarks = [];
    private TimeSpan? _runningTime;

    /// <summary>The time for which the tracker has been running with a minimum retention, summed over all its runs.</summary>
    public TimeSpan RunningTime
    {
        get => _runningTime ??= ReadTime(RunningTimeKey);
        set
        {
            _batch.Put(RunningTimeKey, EncodeNumbers(value.Ticks));
            _runningTime = value;
            _dirty = true;
        }
    }

    private static ReadOnlySpan<byte> RunningTimeKey => "mrunning"u8;

    private static ReadOnlySpan<byte> SpaceKey => "mspace"u8;

    /// <summary>Reads the list of what holds space. Returns null for a new index, and for that of an earlier release.</summary>
    public Contracts.V1.SpaceRecord? ReadSpace() =>
        _database.GetBytes(SpaceKey) is { } bytes ? Contracts.V1.SpaceRecord.Parser.ParseFrom(bytes) : null;

    public void PutSpace(Contracts.V1.SpaceRecord record)
    {
        _batch.Put(SpaceKey, record.ToByteArray());
        _dirty = true;
    }

    /// <inheritdoc/>
    public TimeSpan GetSpareTime(Cid cid) => _pendingMarks.Contains(cid) ? TimeSpan.Zero : RunningTime - ReadTime(IndexKeys.Mark(cid));

    /// <inheritdoc/>
    public void RestartSpareTime(Cid cid) => ReplaceMark(cid, null, SpareKind.Removed);

    /// <summary>Lists the committed rows of all spare copies. For any thread.</summary>
    public IEnumerable<TrackedPin> ListSpare()
    {
        using var rows = Read([TrackedPinState.Retained, TrackedPinState.Remote, .. TrackedPin.RemovedStates], after: null);
        while (rows.MoveNext())
        {
            if (rows.Current is { Spare: not null } or { KeepsRecursivePin: true })
                yield return rows.Current;
        }

        using var retries = _database.CreateCursor(CursorRange.Prefix(IndexKeys.Retries));
        while (retries.MoveNext())
        {
            if (TryGetCommitted(Cid.FromBytes(retries.Key[IndexKeys.RetryPrefixLength..]), out var pin) && pin.Spare == SpareKind.Narrowed)
                yield return pin;
        }
    }

    /// <summary>Returns the next CIDs in some states, also on a full disk. The last page adds those that are not committed.</summary>
    internal (List<Cid> Cids, Cid? Next) PageWithoutCommit(IReadOnlyList<TrackedPinState> states, Cid? after, int limit)
    {
        using var reader = Read(states, after);
        var cids = ReadPage(reader, limit).ConvertAll(static pin => pin.Cid);
        if (cids.Count == limit)
            return (cids, cids[^1]);
        cids.AddRange(_pending.Values.OfType<TrackedPin>().Where(pin => states.Contains(pin.State)).Select(static pin => pin.Cid));
        return (cids, null);
    }

    /// <summary>Returns the next items in their grace, in the order in which their graces end.</summary>
    /// <param name="after">The last item of the previous page, or null.</param>
    /// <param name="limit">The size of the page.</param>
    public IReadOnlyList<TrackedPin> GetOldestInGrace(TrackedPin? after, int limit)
    {
        var wanted = Math.Min(limit, Count(TrackedPinState.InGrace));
        if (wanted == 0 || (after?.RetryAt ?? _nextRetry) is not { } first)
            return [];
        Commit();

        // The end of a grace is stored among the retries of failed operations.
        var last = after?.Cid ?? default;
        var start = IndexKeys.Retry(new byte[IndexKeys.RetryPrefixLength + last.Bytes.Length], first, last);
        using var cursor = _database.CreateCursor(CursorRange.FromRange(start, KeyRange.EndOfPrefix(IndexKeys.Retries)));
        var oldest = new List<TrackedPin>();
        while (oldest.Count < wanted && cursor.MoveNext())
        {
            var cid = Cid.FromBytes(cursor.Key[IndexKeys.RetryPrefixLength..]);
            if (cid != last && TryGetCommitted(cid, out var pin) && pin.State == TrackedPinState.InGrace)
                oldest.Add(pin);
        }

        return oldest;
    }

    /// <summary>Stores when a copy became spare. One without that key was marked before the running time began to count.</summary>
    private void ReplaceMark(Cid cid, SpareKind? before, SpareKind? after)
    {
        if (before == after || RunningTime == TimeSpan.Zero)
            return;
        _pendingMarks.Add(cid);
        if (after is null)
            _batch.Delete(IndexKeys.Mark(cid));
        else
            _batch.Put(IndexKeys.Mark(cid), EncodeNumbers(RunningTime.Ticks));
    }

    private TimeSpan ReadTime(ReadOnlySpan<byte> key) => new(_database.GetBytes(key) is { } bytes ? GetNumber(bytes, 0) : 0);
}
