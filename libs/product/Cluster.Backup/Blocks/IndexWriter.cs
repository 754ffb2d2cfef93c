namespace Cluster.Backup;

/// <summary>Collects the rows of stored packs, and writes an index file when it has enough of them or every five minutes.</summary>
internal sealed class IndexWriter(BackupContext context)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    private readonly List<IndexedPack> _packs = [];
    private readonly List<IndexRow> _rows = [];
    private readonly HashSet<string> _written = [];
    private long _flushedAt = context.Clock.GetTimestamp();

    public IReadOnlySet<string> Written => _written;

    public async Task AddAsync(IndexedPack pack, IEnumerable<IndexRow> rows, CancellationToken cancellationToken)
    {
        _rows.AddRange(rows.Select(row => row with { Pack = _packs.Count }));
        _packs.Add(pack);
        if (_rows.Count >= context.IndexRows || context.Clock.GetElapsedTime(_flushedAt) >= Interval)
            await FlushAsync(cancellationToken);
    }

    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (_packs.Count == 0)
            return;
        _rows.Sort(IndexRow.CompareKeys);
        var bytes = new IndexFile(_packs, _rows).ToBytes();
        _written.Add(FileNames.Index(await context.Store.WriteHashedAsync(FileNames.Index, bytes, cancellationToken)));
        _packs.Clear();
        _rows.Clear();
        _flushedAt = context.Clock.GetTimestamp();
    }
}
