namespace Ipld;

/// <summary>The blocks that a depth-first walk has yet to visit. The next few are fetched ahead. Not thread-safe.</summary>
/// <typeparam name="T">The data that the walk keeps for each block.</typeparam>
/// <param name="source">Begins to fetch some blocks.</param>
/// <param name="readAhead">The number of blocks that are fetched ahead, if they have the usual size.</param>
/// <param name="cancellationToken">Ends the fetches.</param>
internal sealed class BlockStack<T>(BlockBatchSource source, int readAhead, CancellationToken cancellationToken) : IAsyncDisposable
{
    private const int UsualBlockBytes = 256 << 10;
    private const int MaxWeight = 4;
    private const int BatchesInFlight = 4;

    /// <summary>Every level of a deep DAG leaves fetched blocks on the stack, so their number needs a limit of its own.</summary>
    private readonly int _maxFetched = Math.Max(32, 2 * readAhead);

    private readonly List<(Cid Cid, T State, Task<byte[]>? Fetch)> _items = [];
    private readonly CancellationTokenSource _ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    private int _fetched;

    /// <summary>Returns the most bytes that a block should have, so that fewer large blocks are fetched ahead.</summary>
    public Func<T, long> GetSize { get; init; } = static _ => 0;

    public bool IsEmpty => _items.Count == 0;

    /// <summary>Adds blocks that are visited next, in their order.</summary>
    public void Push(IEnumerable<(Cid Cid, T State)> blocks) =>
        _items.AddRange(blocks.Reverse().Select(block => (block.Cid, block.State, (Task<byte[]>?)null)));

    public async Task<(Cid Cid, T State, byte[] Data)> PopAsync()
    {
        FetchAhead();
        var (cid, state, fetch) = _items[^1];
        _items.RemoveAt(_items.Count - 1);
        _fetched--;
        return (cid, state, await fetch!);
    }

    /// <summary>Ends the fetches of blocks that will not be visited. Their errors are irrelevant.</summary>
    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await Task.WhenAll(_items.Select(item => item.Fetch).OfType<Task>()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ended.Dispose();
    }

    /// <summary>Requests the next blocks when enough of them are due to fill a batch, or when the walk needs one now.</summary>
    private void FetchAhead()
    {
        var weight = (int)Math.Clamp(GetSize(_items[^1].State) / UsualBlockBytes, 1, MaxWeight);
        var window = Math.Max(readAhead / weight, Math.Clamp(readAhead, 1, BatchesInFlight));
        var due = new List<int>();
        for (var i = _items.Count - 1; i >= Math.Max(0, _items.Count - window); i--)
        {
            if (_items[i].Fetch is null && (i == _items.Count - 1 || _fetched + due.Count < _maxFetched))
                due.Add(i);
        }

        if (due.Count == 0 || (due.Count < window / BatchesInFlight && _items[^1].Fetch is not null && _items.Count > window))
            return;
        foreach (var (i, fetch) in due.Zip(source(due.ConvertAll(index => _items[index].Cid), _ended.Token)))
            _items[i] = _items[i] with { Fetch = fetch };
        _fetched += due.Count;
    }
}
