namespace Ipld;

/// <summary>The blocks that a depth-first walk has yet to visit. The next few are fetched ahead. Not thread-safe.</summary>
/// <typeparam name="T">The data that the walk keeps for each block.</typeparam>
internal sealed class BlockStack<T>(Func<Cid, CancellationToken, Task<byte[]>> source, int readAhead, CancellationToken cancellationToken)
    : IAsyncDisposable
{
    /// <summary>Every level of a deep DAG leaves fetched blocks on the stack, so their number needs a limit of its own.</summary>
    private const int MaxFetched = 32;

    private readonly List<(Cid Cid, T State, Task<byte[]>? Fetch)> _items = [];
    private readonly CancellationTokenSource _ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    private int _fetched;

    public bool IsEmpty => _items.Count == 0;

    /// <summary>Adds blocks that are visited next, in their order.</summary>
    public void Push(IEnumerable<(Cid Cid, T State)> blocks) =>
        _items.AddRange(blocks.Reverse().Select(block => (block.Cid, block.State, (Task<byte[]>?)null)));

    public async Task<(Cid Cid, T State, byte[] Data)> PopAsync()
    {
        for (var i = _items.Count - 1; i >= Math.Max(0, _items.Count - readAhead); i--)
        {
            if (_items[i].Fetch is null && (i == _items.Count - 1 || _fetched < MaxFetched))
            {
                _items[i] = _items[i] with { Fetch = source(_items[i].Cid, _ended.Token) };
                _fetched++;
            }
        }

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
}
