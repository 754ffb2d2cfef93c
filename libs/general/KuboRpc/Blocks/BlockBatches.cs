using System.Buffers;
using System.Runtime.CompilerServices;
using KuboRpc.Blocks;

namespace KuboRpc;

/// <summary>Groups a stream of blocks, so that one request can ask about several of them.</summary>
public static class BlockBatches
{
    /// <summary>The usual limit for the bytes of a batch without its last block.</summary>
    public const int DefaultBytes = 2 << 20;

    // The CIDs of a batch must fit into a URL that common proxies accept.
    internal const int MaxBlocks = 64;
    private const int MaxBuffers = 16;

    /// <summary>Time without a further block after which a batch ends, so that the blocks of a stalled sender are passed on.</summary>
    private static readonly TimeSpan MaxIdle = TimeSpan.FromMilliseconds(20);

    /// <summary>The batches that are in use in this process.</summary>
    private static int _batches;

    /// <summary>Returns the blocks in order. As with the blocks, the memory of a batch is valid until the next one is requested.</summary>
    public static IAsyncEnumerable<IReadOnlyList<KuboBlock>> ReadAsync(
        IAsyncEnumerable<KuboBlock> blocks, TimeProvider timeProvider, CancellationToken cancellationToken = default) =>
        ReadAsync(blocks, DefaultBytes, isAlone: null, timeProvider, cancellationToken);

    /// <summary>Does the same with other limits.</summary>
    /// <param name="blocks">The blocks.</param>
    /// <param name="maxBytes">The limit for the bytes of a batch without its last block.</param>
    /// <param name="isAlone">Returns whether a block that begins a batch also ends it, which saves its copy.</param>
    /// <param name="timeProvider">Ends the batch of a stalled sender.</param>
    /// <param name="cancellationToken">Ends the wait for a block.</param>
    public static async IAsyncEnumerable<IReadOnlyList<KuboBlock>> ReadAsync(
        IAsyncEnumerable<KuboBlock> blocks, int maxBytes, Func<KuboBlock, bool>? isAlone, TimeProvider timeProvider,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var source = new PeekableBlockSource(blocks.GetAsyncEnumerator(stop.Token), timeProvider, stop.Token);
        try
        {
            while (await source.PeekAsync())
            {
                if (source.Current is var first && isAlone?.Invoke(first) == true)
                {
                    source.Take();
                    yield return [first];
                    continue;
                }

                // Each batch rents its own buffer, so that a stalled sender holds none. A batch without a buffer has a single block.
                var hasBuffer = Interlocked.Increment(ref _batches) <= MaxBuffers;
                try
                {
                    using var buffer = hasBuffer ? MemoryPool<byte>.Shared.Rent(maxBytes) : null;
                    yield return await FillAsync(source, buffer?.Memory ?? default);
                }
                finally
                {
                    Interlocked.Decrement(ref _batches);
                }
            }
        }
        finally
        {
            // The source may still be waiting for its next block.
            await stop.CancelAsync();
        }
    }

    private static async Task<List<KuboBlock>> FillAsync(PeekableBlockSource source, Memory<byte> free)
    {
        var batch = new List<KuboBlock>();
        do
        {
            var block = source.Current;
            source.Take();

            // The last block needs no copy, because the source stays at it while the batch is in use.
            if (batch.Count == MaxBlocks - 1 || !block.Data.TryCopyTo(free))
                return [.. batch, block];
            batch.Add(block with { Data = free[..block.Data.Length] });
            free = free[block.Data.Length..];
        }
        while (await source.PeekAsync(MaxIdle));
        return batch;
    }
}
