using System.Buffers;
using Cluster.Connector.Space;
using Cluster.Contracts;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.BlockStores;

internal sealed partial class ApiBlockStore
{
    private const int MaxConcurrentReads = 4;

    /// <summary>An export needs a write first, which fewer blocks do not repay.</summary>
    private const int MinExportedBlocks = 64;

    /// <summary>A request for a block up to this size costs Kubo more than its bytes do.</summary>
    private const int MaxSmallBytes = 32 << 10;

    public ILogger Logger { get; init; } = NullLogger.Instance;

    public bool ReadsCheaply => false;

    public Task<HashedBlock> HashBlockAsync(Cid cid, CancellationToken cancellationToken) => _kubo.HashBlockAsync(cid, cancellationToken);

    public Task HashBelowAsync(Cid root, int maxBlocks, Func<Cid, HashedBlock, Task<bool>> onBlock, CancellationToken cancellationToken) =>
        _kubo.HashBelowAsync(root, maxBlocks, onBlock, cancellationToken);

    public Task RequireNotBlockedAsync(Cid root, string path, CancellationToken cancellationToken) =>
        _kubo.RequireNotBlockedAsync(root, path, cancellationToken);

    public async Task ReadAsync(IReadOnlyList<Cid> cids, Func<StoredBlock, Task> onBlock, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var width = Math.Min(cids.Count, MaxConcurrentReads);
        var buffers = Enumerable.Range(0, width).Select(static _ => new ArrayBufferWriter<byte>()).ToArray();
        var reads = Enumerable.Range(0, width).Select(StartRead).ToArray();
        try
        {
            for (var index = 0; index < cids.Count; index++)
            {
                var state = await reads[index % width];
                await onBlock(new(index, state, state == LocalBlockState.Read ? buffers[index % width].WrittenMemory : default));
                if (index + width < cids.Count)
                    reads[index % width] = StartRead(index + width);
            }
        }
        finally
        {
            // Only the first error counts.
            await ended.CancelAsync();
            await Task.WhenAll((IEnumerable<Task>)reads).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Task<LocalBlockState> StartRead(int index) => _kubo.InspectLocalBlockAsync(cids[index], buffers[index % width], ended.Token);
    }

    public async Task<byte[]?[]> ReadHashedAsync(IReadOnlyList<Cid> cids, BlockReading reading, CancellationToken cancellationToken)
    {
        var blocks = new byte[]?[cids.Count];
        var hasMissed = false;
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentReads, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, cids.Count, options, async (index, token) =>
        {
            if (!hasMissed)
                await reading.InTurnAsync(() => ReadOneAsync(index, token), token);
        });
        return blocks;

        async Task ReadOneAsync(int index, CancellationToken token)
        {
            if (await _kubo.ReadLocalBlockAsync(cids[index], token) is { } data && BlockHash.Matches(cids[index], data) == true)
                blocks[index] = data;
            else
                hasMissed = true;
        }
    }

    /// <summary>
    /// Stores a node that links the blocks, and exports that. The node goes with the next garbage collection. The export ends at the first
    /// block that is missing or corrupt, and omits those that Kubo cannot export.
    /// </summary>
    public async Task ReadTogetherAsync(IReadOnlyList<Cid> cids, Func<KuboBlock, Task> onBlock, CancellationToken cancellationToken)
    {
        if (cids.Count < MinExportedBlocks || !await AreMostSmallAndHereAsync(cids, cancellationToken))
            return;

        // Kubo follows no links of a block that is exported as raw.
        var parent = LinkDirectory.Create(cids.Where(ExportRule.Allows).Select(RawCid.From).Distinct());
        try
        {
            await _kubo.ExportBlocksAsync(
                parent, block => block.Cid == parent.Cid ? Task.CompletedTask : onBlock(block), cancellationToken);
        }
        catch (KuboException error)
        {
            BlockStoreLog.NotExported(Logger, error.Message);
        }
    }

    /// <summary>Judges by two of three samples.</summary>
    private async Task<bool> AreMostSmallAndHereAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        var first = await IsSmallAndHereAsync(cids[0]);
        return first == await IsSmallAndHereAsync(cids[^1]) ? first : await IsSmallAndHereAsync(cids[cids.Count / 2]);

        async Task<bool> IsSmallAndHereAsync(Cid cid) =>
            await _kubo.ReadLocalBlockAsync(cid, cancellationToken) is { Length: <= MaxSmallBytes };
    }
}
