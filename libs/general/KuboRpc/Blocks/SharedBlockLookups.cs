using Ipld;

namespace KuboRpc;

/// <summary>
/// Joins concurrent look-ups of missing blocks. Those that arrive while a request is running share the next one, so each answer is as fresh
/// as that of a request of its own. All members of a request receive its error. Thread-safe.
/// </summary>
/// <param name="findMissing">Sends one request, as <see cref="KuboClient.FindMissingBlocksAsync"/> does.</param>
public sealed class SharedBlockLookups(Func<IReadOnlyList<Cid>, Task<HashSet<Cid>>> findMissing)
{
    private readonly Lock _lock = new();
    private Task<HashSet<Cid>> _last = Task.FromResult<HashSet<Cid>>([]);
    private List<Cid>? _waiting;

    /// <summary>Returns those of some blocks that the IPFS daemon reports as missing. A cancellation ends only the wait.</summary>
    public async Task<HashSet<Cid>> FindMissingAsync(IReadOnlyList<Cid> blocks, CancellationToken cancellationToken)
    {
        var missing = await (Join(blocks) ?? findMissing(blocks)).WaitAsync(cancellationToken);
        return [.. blocks.Where(missing.Contains)];
    }

    /// <summary>Returns null if the next request has no room for the blocks.</summary>
    private Task<HashSet<Cid>>? Join(IReadOnlyList<Cid> blocks)
    {
        lock (_lock)
        {
            if (_waiting?.Count + blocks.Count > BlockBatches.MaxBlocks)
                return null;
            if (_waiting is null)
                _last = SendAfterAsync(_last, _waiting = []);
            _waiting.AddRange(blocks);
            return _last;
        }
    }

    private async Task<HashSet<Cid>> SendAfterAsync(Task previous, List<Cid> blocks)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
            _waiting = null;
        return await findMissing(blocks);
    }
}
