using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Blocks;

/// <summary>Gives the size and the links of blocks from the table, and reads only those that it lacks. Thread-safe.</summary>
public sealed class BlockIndex(IBlockHasher store, BlockTable table)
{
    private readonly ConcurrentDictionary<Cid, Task> _reads = new();

    /// <summary>The rows.</summary>
    public BlockTable Table => table;

    internal IBlockHasher Store => store;

    /// <summary>Returns the facts of a block, which need not be stored. Null if it has no row, and is missing or corrupt.</summary>
    /// <exception cref="KuboException">The IPFS daemon failed for another reason than damage.</exception>
    public ValueTask<BlockFacts?> GetAsync(Cid cid, CancellationToken cancellationToken) =>
        table.Find(cid) is { } known ? new(known) : ReadAsync(cid, cancellationToken);

    /// <summary>Reads a block whether it has a row or not, and makes one. Returns null if the block is missing or corrupt.</summary>
    public async ValueTask<BlockFacts?> ReadAsync(Cid cid, CancellationToken cancellationToken) =>
        Record(cid, await store.HashBlockAsync(cid, cancellationToken));

    /// <summary>Does the same for many blocks, in their order.</summary>
    public async IAsyncEnumerable<(Cid Cid, BlockFacts? Facts)> ReadManyAsync(
        List<Cid> cids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var next = 0; next < cids.Count;)
        {
            var batch = cids.GetRange(next, Math.Min(store.MaxHashedTogether, cids.Count - next));
            foreach (var (cid, block) in batch.Zip(await store.HashBlocksAsync(batch, fromDisk: false, cancellationToken)))
            {
                next++;
                yield return (cid, Record(cid, block));
            }
        }
    }

    /// <summary>Returns the size of the distinct blocks of a DAG; null if the facts of one of them cannot be had.</summary>
    public async Task<long?> MeasureAsync(Cid root, bool direct, CancellationToken cancellationToken)
    {
        using var seen = new SeenBlocks(table);
        var generation = table.Generation;
        long? size = 0;
        await DagWalk.RunAsync(root, OpenAsync, cancellationToken).AllAsync(_ => size is not null, cancellationToken);
        return generation == table.Generation ? size : null;

        async ValueTask<WalkedBlock> OpenAsync(Cid cid)
        {
            if (!seen.Add(cid))
                return new(cid, []);
            var facts = await GetAsync(cid, cancellationToken);
            size += facts is { IsDecoded: true } || direct ? facts?.Size : null;
            return new(cid, direct ? [] : facts?.Links ?? []);
        }
    }

    /// <summary>Returns whether a CID contains its block. Such a block has no file and no row.</summary>
    internal static bool IsInline(Cid cid) => cid.Multihash.Code == MultihashCode.Identity;

    /// <summary>Waits until no other check is busy with a block, so that two versions that are checked at once read it once.</summary>
    internal async ValueTask<IDisposable> LockAsync(Cid cid, CancellationToken cancellationToken)
    {
        var turn = new Turn(this, cid);
        while (_reads.GetOrAdd(cid, turn.Ended.Task) is var running && running != turn.Ended.Task)
            await running.WaitAsync(cancellationToken);
        return turn;
    }

    /// <summary>Does the same without waiting. Returns null if the block is busy.</summary>
    internal IDisposable? TryLock(Cid cid) => new Turn(this, cid) is var turn && _reads.TryAdd(cid, turn.Ended.Task) ? turn : null;

    private BlockFacts? Record(Cid cid, HashedBlock block)
    {
        if (block.State != LocalBlockState.Read)
            return null;
        var facts = new BlockFacts(block.Size, block.Links ?? [], IsDecoded: block.Links is not null);
        if (facts.IsDecoded && !IsInline(cid))
            table.TryPut(cid, facts);
        return facts;
    }

    private sealed class Turn(BlockIndex index, Cid cid) : IDisposable
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Dispose()
        {
            index._reads.TryRemove(cid, out _);
            Ended.SetResult();
        }
    }
}
