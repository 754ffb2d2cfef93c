namespace Cluster.Backup;

/// <summary>
/// Finds the row of any block of a location, with less than half a byte of memory for each. New rows collect in memory and then become
/// a sorted run on disk, and runs of one level are merged. Not thread-safe.
/// </summary>
/// <param name="folder">The folder for temporary files.</param>
/// <param name="maxRecentRows">The number of new rows that stay in memory.</param>
/// <param name="isSound">Checks a stored block. It is asked only if a block is stored twice.</param>
internal sealed class BlockIndex(string folder, int maxRecentRows, Func<IndexRow, CancellationToken, ValueTask<bool>> isSound) : IDisposable
{
    private const int RunsPerMerge = 8;

    private readonly List<SortedRun> _runs = [];
    private readonly List<IndexRow> _recent = [];
    private readonly Dictionary<UInt128, int> _recentPositions = [];
    private readonly MarkSet _recentMarks = new(maxRecentRows);

    public FoundRow? Find(UInt128 key)
    {
        if (_recentPositions.TryGetValue(key, out var position))
            return new(_recent[position], _recentMarks, position);
        for (var i = _runs.Count - 1; i >= 0; i--)
        {
            if (_runs[i].Find(key) is { } found)
                return found;
        }

        return null;
    }

    /// <summary>Adds sorted rows of stored packs. <see cref="FinishLoadingAsync"/> must follow before the first look-up.</summary>
    public Task LoadAsync(IEnumerable<IndexRow> rows, int maxCount, CancellationToken cancellationToken) =>
        AddRunAsync(rows.Select(static row => (row, Mark.None)), maxCount, cancellationToken);

    public Task FinishLoadingAsync(CancellationToken cancellationToken) => MergeAsync(_runs.Count, int.MaxValue, cancellationToken);

    /// <summary>Adds the row of a block that was just written. It replaces an earlier row of the block.</summary>
    public async ValueTask AddAsync(IndexRow row, CancellationToken cancellationToken)
    {
        _recentMarks[_recent.Count] = Mark.None;
        _recentPositions[row.Key] = _recent.Count;
        _recent.Add(row);
        if (_recent.Count < maxRecentRows)
            return;
        var keys = _recentPositions.Keys.ToArray();
        Array.Sort(keys);
        var rows = keys.Select(key => _recentPositions[key]).Select(position => (_recent[position], _recentMarks[position]));
        await AddRunAsync(rows, keys.Length, cancellationToken);
        _recent.Clear();
        _recentPositions.Clear();
    }

    public void Dispose() => _runs.ForEach(static run => run.Dispose());

    private async Task AddRunAsync(IEnumerable<(IndexRow Row, Mark Mark)> rows, int maxCount, CancellationToken cancellationToken)
    {
        var run = new SortedRun(folder, maxCount, level: 0);
        _runs.Add(run);
        foreach (var (row, mark) in rows)
            run.Append(row, mark);
        while (_runs.Count >= RunsPerMerge && _runs[^RunsPerMerge].Level == _runs[^1].Level)
            await MergeAsync(RunsPerMerge, _runs[^1].Level + 1, cancellationToken);
    }

    /// <summary>
    /// Replaces the last runs with one. Of the sound rows of one block it keeps the longest, because that one has the list of links if any
    /// has, and then that of the latest pack.
    /// </summary>
    private async Task MergeAsync(int count, int level, CancellationToken cancellationToken)
    {
        var sources = _runs[^count..];
        var merged = new SortedRun(folder, sources.Sum(static run => run.Count), level);
        _runs.Add(merged);
        var queue = new PriorityQueue<IEnumerator<FoundRow>, UInt128>();
        foreach (var rows in sources.Select(static run => run.ReadAll().GetEnumerator()).Where(static rows => rows.MoveNext()))
            queue.Enqueue(rows, rows.Current.Row.Key);
        FoundRow? kept = null;
        while (queue.TryDequeue(out var rows, out var key))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var next = rows.Current;
            if (kept is { } twin && twin.Row.Key == key)
            {
                var isBetter = (next.Row.Length, next.Row.Pack).CompareTo((twin.Row.Length, twin.Row.Pack)) > 0;
                var (better, other) = isBetter ? (next, twin) : (twin, next);
                next = better.Row == other.Row || await isSound(better.Row, cancellationToken) ? better : other;
            }
            else if (kept is { } previous)
            {
                merged.Append(previous.Row, previous.Mark);
            }

            kept = next;
            if (rows.MoveNext())
                queue.Enqueue(rows, rows.Current.Row.Key);
        }

        if (kept is { } last)
            merged.Append(last.Row, last.Mark);
        _runs.RemoveRange(_runs.Count - 1 - count, count);
        sources.ForEach(static run => run.Dispose());
    }
}
