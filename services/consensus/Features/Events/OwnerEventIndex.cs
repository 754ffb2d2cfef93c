using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.Journal;

namespace Cluster.Consensus.Events;

/// <summary>
/// Knows which entries of the journal concern each user with the role <c>pin</c>, so that a user's list reads only those, and its watch
/// sleeps through all others. Each entry is examined once for all users, and only when one of them reads events. The index is kept in
/// memory, with eight bytes for each entry and user. As a worker, it follows the journal while watches are waiting. Thread-safe.
/// </summary>
internal sealed class OwnerEventIndex(PinStore state) : IWorker, IDisposable
{
    private const int OffsetsPerStep = 1024;

    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _reading = new(1);
    private readonly Signal _watched = new();

    /// <summary>For each user, the ascending offsets at which its entries end.</summary>
    private readonly Dictionary<string, List<ulong>> _offsets = [];

    /// <summary>The offsets of the resets, which concern everyone. They are all that a user without entries has.</summary>
    private readonly List<ulong> _resets = [];

    private readonly Dictionary<string, TaskCompletionSource> _watches = [];
    private JournalPosition _reached;
    private ulong _trimmed;

    public string Name => "user-events";

    public Pace FirstStep => Pace.Idle;

    private JournalPosition Reached
    {
        get
        {
            lock (_lock)
                return _reached;
        }
    }

    private bool IsWatched
    {
        get
        {
            lock (_lock)
                return _watches.Count > 0;
        }
    }

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        _watched.Reset();
        if (IsWatched)
            await CatchUpAsync(cancellationToken);
        return Pace.Idle;
    }

    public Task WaitAsync(CancellationToken cancellationToken) =>
        IsWatched ? state.Journal.WaitAsync(Reached, cancellationToken) : _watched.WhenSet.WaitAsync(cancellationToken);

    public void Dispose() => _reading.Dispose();

    /// <summary>Indexes all entries that the journal has now, and returns their end.</summary>
    public async ValueTask<JournalPosition> CatchUpAsync(CancellationToken cancellationToken)
    {
        var end = state.Journal.End;
        while (Reached.Offset < end.Offset)
        {
            await _reading.WaitAsync(cancellationToken);
            try
            {
                while (Reached is var position && position.Offset < end.Offset && !cancellationToken.IsCancellationRequested)
                    AddPage(position, end);
            }
            finally
            {
                _reading.Release();
            }
        }

        return end;
    }

    /// <summary>Lists the offsets of a user's entries up to a position, the newest first.</summary>
    public IEnumerable<ulong> ListBackFrom(string owner, JournalPosition position)
    {
        for (var last = position.Offset; last > 0;)
        {
            lock (_lock)
            {
                var offsets = GetOffsets(owner);
                last = CountUpTo(offsets, last) is > 0 and var count ? offsets[count - 1] : 0;
            }

            if (last > 0)
                yield return last--;
        }
    }

    /// <summary>Returns the offsets of a user's next entries after a position, and the end of the index if they are its last.</summary>
    public (List<ulong> Offsets, JournalPosition? End) ListAfter(string owner, JournalPosition position)
    {
        lock (_lock)
        {
            var offsets = GetOffsets(owner);
            var first = CountUpTo(offsets, position.Offset);
            var count = Math.Min(OffsetsPerStep, offsets.Count - first);
            var isAll = first + count == offsets.Count && _reached.Offset > position.Offset;
            return (offsets.GetRange(first, count), isAll ? _reached : null);
        }
    }

    /// <summary>Completes when a user has an entry after a position, or when the journal has moved far beyond it.</summary>
    public Task WaitForOwnerAsync(string owner, JournalPosition position, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if ((GetOffsets(owner) is [.., var last] && last > position.Offset) || GetStretch(_reached) > GetStretch(position))
                return Task.CompletedTask;
            if (!_watches.TryGetValue(owner, out var watch))
                _watches[owner] = watch = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _watched.Set();
            return watch.Task.WaitAsync(cancellationToken);
        }
    }

    private static int CountUpTo(List<ulong> offsets, ulong last) =>
        offsets.BinarySearch(last) is var index && index >= 0 ? index + 1 : ~index;

    /// <summary>All watches wake when the journal enters a new stretch, to get new cursors before theirs are trimmed away.</summary>
    private static ulong GetStretch(JournalPosition position) => position.Offset / EventFeed.MaxSkippedBytes;

    private List<ulong> GetOffsets(string owner) => _offsets.GetValueOrDefault(owner) ?? _resets;

    private void AddPage(JournalPosition position, JournalPosition end)
    {
        // If the position has been trimmed away, the page has the oldest entries.
        state.Journal.TryReadAfter(position, out var entries);
        List<IEnumerable<string>> owners;
        using (var snapshot = state.CreateSnapshot())
            owners = entries.ConvertAll(entry => EventFilter.ListOwners(entry, snapshot));
        var reached = entries is [.., var last] ? last.Position : end;
        var isNewStretch = GetStretch(reached) > GetStretch(position);
        var trimmed = isNewStretch ? state.Journal.GetTrimmedBytes() : 0;
        lock (_lock)
        {
            foreach (var (entry, concerned) in entries.Zip(owners))
                Add(entry, concerned);
            _reached = reached;
            if (isNewStretch)
                WakeAll();
            if (trimmed > _trimmed)
                Trim(trimmed);
        }
    }

    private void Add(JournalEntry entry, IEnumerable<string> owners)
    {
        if (entry.Kind == JournalKind.Replaced)
        {
            foreach (var offsets in _offsets.Values.Append(_resets))
                offsets.Add(entry.Position.Offset);
            WakeAll();
        }

        foreach (var owner in owners)
        {
            if (!_offsets.TryGetValue(owner, out var offsets))
                _offsets[owner] = offsets = [.. _resets];
            offsets.Add(entry.Position.Offset);
            if (_watches.Remove(owner, out var watch))
                watch.SetResult();
        }
    }

    private void WakeAll()
    {
        foreach (var watch in _watches.Values)
            watch.SetResult();
        _watches.Clear();
    }

    private void Trim(ulong trimmed)
    {
        _trimmed = trimmed;
        _resets.RemoveRange(0, CountUpTo(_resets, trimmed));
        foreach (var (owner, offsets) in _offsets)
        {
            offsets.RemoveRange(0, CountUpTo(offsets, trimmed));
            offsets.TrimExcess();
            if (offsets.Count == 0)
                _offsets.Remove(owner);
        }
    }
}
