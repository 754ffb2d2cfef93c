using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Storage;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// The entries of the log. Their payloads stay in memory until they are applied; entries are stored in the database of the pinset. One thread does both, so that
/// all entries that came meanwhile share one synced write, and all that were committed meanwhile one transaction. Thread-safe.
/// </summary>
internal sealed class RaftEntryStore : IDisposable
{
    /// <summary>Bytes of applied payloads kept in memory for peers that lag a little.</summary>
    private const long MaxLoadedBytes = 4 << 20;

    /// <summary>Bytes of payloads after which a transaction takes no further entry.</summary>
    private const long BytesPerTransaction = 4 << 20;

    private readonly Database _database;
    private readonly RaftStateMachine _state;
    private readonly RaftTrimming _trimming;
    private readonly Lock _lock = new();
    private readonly AutoResetEvent _work = new(false);
    private readonly Thread _thread;
    private readonly Action<Func<Task>>? _schedule;
    private readonly List<RaftLogEntry> _entries = [];
    private readonly IndexSignal _stored = new();
    private readonly IndexSignal _applied = new();
    private Func<RaftLogEntry, CancellationToken, ValueTask>? _configure;
    private Replacement? _replacement;
    private RaftEntryHeader _start;
    private long _bytes;

    /// <summary>First payload in memory, and the bytes of all.</summary>
    private long _loadedFrom;
    private long _loadedBytes;

    /// <summary>Last entry in the database, also if it was replaced in memory meanwhile.</summary>
    private long _lastRow;

    /// <summary>Last entry of the present write that was not replaced meanwhile.</summary>
    private long _writing;

    /// <summary>Last entry that a majority has.</summary>
    private long _agreed;
    private long _committed;
    private long _handled;
    private bool _closed;
    private bool _hasFailed;

    /// <summary>Reads the log of a database.</summary>
    /// <exception cref="FormatException">It is damaged.</exception>
    internal RaftEntryStore(PinStore store, RaftStateMachine state, RaftTrimming trimming, Action<Func<Task>>? schedule = null)
    {
        _schedule = schedule;
        _database = store.Database;
        _state = state;
        _trimming = trimming;
        _start = state.LogStart;
        _thread = new Thread(Run) { Name = "raft log", IsBackground = true };
        foreach (var header in RaftLogRows.ReadHeaders(_database))
        {
            // A kill may leave entries that a new state made superfluous.
            if (header.Index <= _start.Index)
                continue;
            if (_entries.Count == 0 && header.Index != _start.Index + 1)
                throw new FormatException($"the Raft log begins at {header.Index} and not after {_start.Index}");
            _entries.Add(new RaftLogEntry(header, null));
            _bytes += header.PayloadBytes;
        }

        _lastRow = _writing = LastIndex;
        _loadedFrom = LastIndex + 1;
        _handled = _committed = _agreed = Math.Clamp(state.Applied, _start.Index, LastIndex);
        _stored.Set(LastIndex);
        _applied.Set(Math.Max(state.Applied, _handled));
    }

    /// <summary>Index of the last entry.</summary>
    internal long LastIndex
    {
        get
        {
            lock (_lock)
                return _start.Index + _entries.Count;
        }
    }

    /// <summary>Index of the last entry that the log no longer has.</summary>
    internal long StartIndex
    {
        get
        {
            lock (_lock)
                return _start.Index;
        }
    }

    /// <summary>Index up to which entries are committed and stored here.</summary>
    internal long Committed => Volatile.Read(ref _committed);

    /// <summary>Index up to which the state has all changes.</summary>
    internal long Applied => _applied.Value;

    /// <summary>Begins to store and apply.</summary>
    /// <param name="configure">Carries out changes of the members.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    internal async Task StartAsync(Func<RaftLogEntry, CancellationToken, ValueTask> configure, CancellationToken cancellationToken)
    {
        // A kill may have come between an entry and its effect on the members.
        _configure = configure;
        foreach (var entry in _entries.Where(entry => entry.IsConfiguration && entry.Header.Index <= _handled).ToArray())
            await configure(Load(entry) ?? throw new FormatException($"the Raft log lacks the payload of {entry.Header.Index}"),
                cancellationToken);
        if (_schedule is null)
            _thread.Start();
    }

    /// <summary>Adds an entry at the end; it is not stored yet. Returns its index.</summary>
    internal long Append(long term, bool isConfiguration, ReadOnlyMemory<byte> payload)
    {
        lock (_lock)
        {
            var index = LastIndex + 1;
            Add(new RaftLogEntry(new RaftEntryHeader(index, term, payload.Length, isConfiguration), payload));
            Wake();
            return index;
        }
    }

    /// <summary>Adds the first entry of a leader, with a new mark for its term. Returns its index.</summary>
    internal long AppendMark(long term)
    {
        lock (_lock)
        {
            var (origin, write) = RaftTermMarks.CreateWrite(LastIndex + 1);
            return Append(term, false, RaftEntry.Join(origin, write, []));
        }
    }

    /// <summary>Returns whether the log has another entry at the index of the given one.</summary>
    internal bool ConflictsWith(RaftLogEntry entry) => entry.Header.Index <= LastIndex
        && Read(entry.Header.Index, entry.Header.Index, withPayloads: true) is [{ IsSnapshot: false } own]
        && (own.Header != entry.Header || !own.Payload.Span.SequenceEqual(entry.Payload.Span));

    /// <summary>Returns whether a point of another peer's log shows a fork. One that is not applied here yet shows none.</summary>
    internal bool ConflictsWith(RaftLogPoint? point) => point is not null && GetPoint(point.Index).ConflictsWith(point);

    /// <summary>Describes the entry at an index, or the last applied one if that is earlier.</summary>
    internal RaftLogPoint GetPoint(long maxIndex = long.MaxValue)
    {
        lock (_lock)
        {
            // A fetched state may be ahead of the log.
            var index = Math.Min(maxIndex, Applied);
            var term = index > _start.Index && index <= _committed ? (ulong?)At(index).Term : null;
            return new RaftLogPoint(index, term, _state.Marks.GetAt(index));
        }
    }

    /// <summary>Adds entries of the leader in place of all from the first one's index on.</summary>
    /// <exception cref="InvalidOperationException">They do not follow the log, or a committed entry would be replaced.</exception>
    internal void Replace(IReadOnlyList<RaftLogEntry> entries)
    {
        lock (_lock)
        {
            var first = entries[0].Header.Index;
            if (first > LastIndex + 1 || first <= _agreed)
                throw new InvalidOperationException($"entry {first} does not fit into a log of {LastIndex} entries, {_agreed} of them committed");
            if (first <= LastIndex)
                Truncate(first);
            foreach (var entry in entries)
                Add(entry);
            Wake();
        }
    }

    /// <summary>Completes when an entry is on disk.</summary>
    internal ValueTask WaitForStoreAsync(long index, CancellationToken cancellationToken) => _stored.WaitAsync(index, cancellationToken);

    /// <summary>Completes when the state has all changes up to an index.</summary>
    internal ValueTask WaitForApplyAsync(long index, CancellationToken cancellationToken) => _applied.WaitAsync(index, cancellationToken);

    /// <summary>Takes note that a majority has all entries up to an index. They are committed and applied as soon as they are also stored here.</summary>
    internal void Commit(long index)
    {
        lock (_lock)
        {
            _agreed = Math.Max(_agreed, Math.Min(index, LastIndex));
            if (AdvanceCommit() && !_closed)
                Wake();
        }
    }

    /// <summary>The term of an entry, or that of the log's start for earlier ones.</summary>
    internal long TermOf(long index)
    {
        lock (_lock)
            return index <= _start.Index ? _start.Term : At(index).Term;
    }

    /// <summary>Reads entries; gives only the snapshot that stands for the log's start if the first one is no longer there.</summary>
    /// <param name="first">Index of the first one.</param>
    /// <param name="last">Index of the last one.</param>
    /// <param name="withPayloads">Whether they are read for more than their terms.</param>
    /// <param name="limits">Gives fewer entries, but one at least.</param>
    internal RaftLogEntry[] Read(long first, long last, bool withPayloads, RaftLogLimits? limits = null)
    {
        while (true)
        {
            RaftLogEntry[] entries;
            lock (_lock)
            {
                ArgumentOutOfRangeException.ThrowIfGreaterThan(last, LastIndex);
                if (first <= _start.Index)
                    return [new RaftLogEntry(_start, ReadOnlyMemory<byte>.Empty) { IsSnapshot = true }];
                entries = [.. _entries.GetRange((int)(first - _start.Index - 1), (int)Math.Min(last - first + 1, limits?.EntriesPerRequest ?? int.MaxValue))];
            }

            if (limits is not null)
                entries = entries[..CountWithin(entries, limits.BytesPerRequest)];

            // The log may be shortened meanwhile.
            if (!withPayloads || TryLoad(entries))
                return entries;
        }
    }

    /// <summary>Makes a fetched state the present one, with the log that follows an index.</summary>
    internal Task InstallAsync(long index, long term, CancellationToken cancellationToken)
    {
        var replacement = new Replacement(new RaftEntryHeader(index, term, 0, false),
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_closed, this);
            _replacement = replacement;
            Wake();
        }

        return replacement.Done.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Stores and applies what is to be, and stops.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            if (_closed)
                return;
            _closed = true;
            Wake();
        }

        if (_thread.ThreadState.HasFlag(ThreadState.Unstarted))
            return;
        _thread.Join();
        var error = new ObjectDisposedException(nameof(RaftEntryStore));
        _stored.Fail(error);
        _applied.Fail(error);
        _work.Dispose();
    }

    private static int CountWithin(RaftLogEntry[] entries, long bytes)
    {
        var count = 0;
        while (count < entries.Length && ((bytes -= entries[count].Header.PayloadBytes) >= 0 || count == 0))
            count++;
        return count;
    }

    private RaftLogEntry At(long index) => _entries[(int)(index - _start.Index - 1)];

    private void Add(RaftLogEntry entry)
    {
        ObjectDisposedException.ThrowIf(_closed, this);
        _entries.Add(entry);
        _bytes += entry.Header.PayloadBytes;
        _loadedBytes += entry.Header.PayloadBytes;
    }

    private void Truncate(long first)
    {
        var at = (int)(first - _start.Index - 1);
        for (var i = at; i < _entries.Count; i++)
            Forget(_entries[i]);
        _entries.RemoveRange(at, _entries.Count - at);
        _loadedFrom = Math.Min(_loadedFrom, first);
        _writing = Math.Min(_writing, first - 1);
        _stored.Set(Math.Min(_stored.Value, first - 1));
    }

    private void Forget(RaftLogEntry entry)
    {
        _bytes -= entry.Header.PayloadBytes;
        if (entry.IsLoaded)
            _loadedBytes -= entry.Header.PayloadBytes;
    }

    private bool AdvanceCommit()
    {
        var committed = Math.Min(_agreed, _stored.Value);
        if (committed <= _committed)
            return false;
        Volatile.Write(ref _committed, committed);
        return true;
    }

    private RaftLogEntry? Load(RaftLogEntry entry)
    {
        if (entry.IsLoaded)
            return entry;
        if (entry.Header.PayloadBytes == 0)
            return new RaftLogEntry(entry.Header, ReadOnlyMemory<byte>.Empty);
        return RaftLogRows.ReadPayload(_database, entry.Header.Index) is { } payload && payload.Length == entry.Header.PayloadBytes
            ? new RaftLogEntry(entry.Header, payload)
            : null;
    }

    private bool TryLoad(RaftLogEntry[] entries)
    {
        for (var i = 0; i < entries.Length; i++)
        {
            if (Load(entries[i]) is not { } loaded)
                return false;
            entries[i] = loaded;
        }

        return true;
    }

    private void Wake()
    {
        if (_schedule is null)
            _work.Set();
        else
            _schedule(WorkAsync);
    }

    private void Run()
    {
        while (true)
        {
            _work.WaitOne();

            // Only a change of the members waits, and this thread has nothing else to do meanwhile.
            WorkAsync().GetAwaiter().GetResult();
            lock (_lock)
            {
                if (_closed || _hasFailed)
                    return;
            }
        }
    }

    private async Task WorkAsync()
    {
        try
        {
            while (!_hasFailed && (TryInstall() | await TryApplyAsync() | TryStore()))
            {
                // Each may make work for the others.
            }
        }
        catch (Exception e)
        {
            // The peer must start again: after that the log has what was stored, and what was not is unanswered.
            _hasFailed = true;
            var error = new RaftLogException(e);
            _stored.Fail(error);
            _applied.Fail(error);
            _replacement?.Done.TrySetException(error);
            _state.Fail(e);
        }
    }

    private bool TryStore()
    {
        long first, last, lastRow;
        RaftLogEntry[] entries;
        lock (_lock)
        {
            (first, last, lastRow) = (_stored.Value + 1, LastIndex, _lastRow);
            if (first > last)
                return false;
            entries = [.. _entries.GetRange((int)(first - _start.Index - 1), (int)(last - first + 1))];
            _writing = last;
        }

        using (var batch = new WriteBatch())
        {
            if (first <= lastRow)
                RaftLogRows.Delete(batch, first, lastRow);
            foreach (var entry in entries)
                RaftLogRows.Write(batch, entry.Header, entry.Payload.Span);
            _database.Write(batch, Durability.Synced);
        }

        lock (_lock)
        {
            _lastRow = last;
            _stored.Set(_writing);
            AdvanceCommit();
        }

        return true;
    }

    private async ValueTask<bool> TryApplyAsync()
    {
        var entries = TakeCommitted();
        if (entries.Count == 0)
            return false;
        if (entries[0].IsConfiguration)
            await _configure!(entries[0], CancellationToken.None);
        else
            _state.Apply(entries);
        lock (_lock)
        {
            _handled = entries[^1].Header.Index;
            for (; _loadedBytes > MaxLoadedBytes && _loadedFrom <= _handled; _loadedFrom++)
                Unload(_loadedFrom);
        }

        _applied.Set(Math.Max(_handled, _state.Applied));
        Trim();
        return true;
    }

    private void Unload(long index)
    {
        var entry = At(index);
        if (!entry.IsLoaded)
            return;
        _loadedBytes -= entry.Header.PayloadBytes;
        _entries[(int)(index - _start.Index - 1)] = new RaftLogEntry(entry.Header, null);
    }

    /// <summary>The next entries to apply: one that changes the members, or some others.</summary>
    private List<RaftLogEntry> TakeCommitted()
    {
        var entries = new List<RaftLogEntry>();
        var bytes = 0L;
        lock (_lock)
        {
            for (var index = _handled + 1; index <= _committed && bytes < BytesPerTransaction; index++)
            {
                var entry = At(index);
                if (entry.IsConfiguration && entries.Count > 0)
                    break;
                entries.Add(entry);
                bytes += entry.Header.PayloadBytes;
                if (entry.IsConfiguration)
                    break;
            }
        }

        for (var i = 0; i < entries.Count; i++)
            entries[i] = Load(entries[i]) ?? throw new FormatException($"the Raft log lacks the payload of {entries[i].Header.Index}");
        return entries;
    }

    /// <summary>Forgets old entries when there are many.</summary>
    private void Trim()
    {
        RaftEntryHeader start;
        long first;
        lock (_lock)
        {
            first = _start.Index + 1;
            if (_state.IsLogRetained
                || (_handled - _start.Index < _trimming.TrailingEntries + _trimming.ThresholdEntries && _bytes < 2 * _trimming.TrailingBytes))
                return;
            var (count, bytes) = (0, _bytes);
            while (_start.Index + count < _handled && (_handled - _start.Index - count > _trimming.TrailingEntries || bytes > _trimming.TrailingBytes))
                bytes -= _entries[count++].Header.PayloadBytes;
            if (count == 0)
                return;
            start = _entries[count - 1].Header;
        }

        // The changes of these entries come before this write in the engine's log.
        using (var batch = new WriteBatch())
        {
            _state.MoveLogStart(batch, start);
            RaftLogRows.Delete(batch, first, start.Index);
            _database.Write(batch, Durability.Buffered);
        }

        lock (_lock)
            MoveStart(start);
    }

    private void MoveStart(RaftEntryHeader start)
    {
        var count = (int)Math.Min(start.Index - _start.Index, _entries.Count);
        for (var i = 0; i < count; i++)
            Forget(_entries[i]);
        _entries.RemoveRange(0, count);
        _start = start with { PayloadBytes = 0, IsConfiguration = false };
        _loadedFrom = Math.Max(_loadedFrom, start.Index + 1);
    }

    private bool TryInstall()
    {
        Replacement replacement;
        long first;
        lock (_lock)
        {
            if (_replacement is null)
                return false;
            (replacement, _replacement) = (_replacement, null);
            first = _start.Index + 1;
        }

        _state.Install(replacement.Start);
        using (var batch = new WriteBatch())
        {
            RaftLogRows.Delete(batch, first, replacement.Start.Index);
            _database.Write(batch, Durability.Buffered);
        }

        lock (_lock)
        {
            var index = replacement.Start.Index;
            MoveStart(replacement.Start);
            _lastRow = Math.Max(_lastRow, index);
            _writing = Math.Max(_writing, index);
            _handled = Math.Max(_handled, index);
            _agreed = Math.Max(_agreed, index);
            _stored.Set(Math.Max(_stored.Value, index));
            AdvanceCommit();
        }

        _applied.Set(Math.Max(_handled, _state.Applied));
        replacement.Done.SetResult();
        return true;
    }

    private sealed record Replacement(RaftEntryHeader Start, TaskCompletionSource Done);
}
