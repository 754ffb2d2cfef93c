using System.Runtime.CompilerServices;
using Ipld;
using KuboRpc.Blocks;
using KuboRpc.Http;

namespace KuboRpc;

public sealed partial class KuboClient
{
    /// <summary>Maximum size of a block read from the IPFS daemon; Kubo's default limit is 2 MiB.</summary>
    public const int MaxBlockSize = 16 * 1024 * 1024;

    // A request is closed at these sizes, so that no more than this is kept to be sent again.
    private const int MaxBlocksOfOneRequest = 256;
    private const int MaxBytesOfOneRequest = 8 * 1024 * 1024;

    // Whether the IPFS daemon stores only the last part of a request (JS-IPFS).
    private volatile bool _oneBlockEach;

    /// <summary>Returns the data of a block. It is not verified: the IPFS daemon is this peer's own.</summary>
    public async Task<byte[]> GetBlockAsync(Cid cid, CancellationToken cancellationToken = default)
    {
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        return await GetBlockAsync(cid, limit);
    }

    private async Task<byte[]> GetBlockAsync(Cid cid, RequestTimeout limit)
    {
        using var answer = await _transport.PostAsync($"block/get?arg={cid}", limit);
        return await answer.ReadBytesAsync(MaxBlockSize);
    }

    /// <summary>
    /// Writes blocks in requests of many and returns the number of newly acknowledged ones. A block counts only when the IPFS daemon has responded
    /// with its hash. IPFS daemons that do not support several blocks per request get them one by one. Blocks are sent without delay; a request
    /// ends, and is acknowledged, when it is full or no block arrives for <see cref="KuboOptions.BlockIdle"/>.
    /// </summary>
    /// <exception cref="EmptyBlockStreamException">There were no blocks.</exception>
    public async IAsyncEnumerable<int> PutBlocksAsync(
        IAsyncEnumerable<KuboBlock> blocks, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(blocks);
        // Also stops the caller's enumeration when a request fails half way.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var source = new PeekableBlockSource(blocks.GetAsyncEnumerator(stop.Token), _time, stop.Token);
        var good = false;
        try
        {
            if (!await source.PeekAsync())
                throw new EmptyBlockStreamException();
            _observer.BlockStreamOpened();
            do
            {
                yield return _oneBlockEach ? await PutOneAsync(source, cancellationToken) : await PutManyAsync(source, cancellationToken);
            }
            while (await source.PeekAsync());
            good = true;
        }
        finally
        {
            if (!good)
                _observer.BlockStreamFailed();
            _observer.BlockStreamEnded();
            await stop.CancelAsync();
        }
    }

    /// <summary>Writes one block. The IPFS daemon keeps a block that it has, even a corrupt one.</summary>
    public async Task PutBlockAsync(KuboBlock block, CancellationToken cancellationToken = default) =>
        await PutBlocksAsync(new[] { block }.ToAsyncEnumerable(), cancellationToken).CountAsync(cancellationToken);

    /// <summary>
    /// Writes a node with a CID of version 1, and pins it recursively. Kubo does not look at the blocks below it, so the caller must know
    /// that they are stored. Like an unpin, the request waits for the end of a garbage collection.
    /// </summary>
    public Task PutPinnedAsync(KuboBlock node, CancellationToken cancellationToken = default) =>
        PutSingleAsync(node, BlockPutParameters.FromCid(node.Cid).PinnedTarget, _options.UnpinTimeout, cancellationToken);

    private async Task<int> PutOneAsync(PeekableBlockSource source, CancellationToken cancellationToken)
    {
        var block = source.Current;
        source.Take();
        await PutSingleAsync(block, cancellationToken);
        return 1;
    }

    private async Task<int> PutManyAsync(PeekableBlockSource source, CancellationToken cancellationToken)
    {
        var pending = new UnacknowledgedBlocks();
        var format = BlockPutParameters.FromCid(source.Current.Cid);
        // The timeout applies to progress, not to the whole call.
        using var limit = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var content = new MultipartBlockContent(async sink =>
        {
            do
            {
                var block = source.Current;
                pending.Sent(block);
                source.Take();
                await sink(block, source.IsReady);
                limit.Restart();
            }
            while (await FitsCurrentRequestAsync(source, pending, format));
        });
        try
        {
            using var answer = await _transport.PostStreamAsync(format.StreamTarget, content, limit);
            await ReadAcknowledgementsAsync(answer, pending);
        }
        finally
        {
            await content.Finished;
        }
        var missing = pending.Missing;
        if (missing.Count > 0 && pending.Count == 1)
            throw NotAcknowledged(missing[0]);
        foreach (var block in missing)
        {
            _oneBlockEach = true;
            await PutSingleAsync(block, cancellationToken);
        }
        return pending.Count;
    }

    private async Task ReadAcknowledgementsAsync(KuboResponse answer, UnacknowledgedBlocks pending)
    {
        await foreach (var line in answer.ReadValuesAsync())
        {
            answer.Limit.Restart();
            if (pending.Acknowledge(line) is { } block)
                _observer.BlockWritten(block.Data.Length);
        }
    }

    private async Task<bool> FitsCurrentRequestAsync(PeekableBlockSource source, UnacknowledgedBlocks pending, BlockPutParameters format) =>
        pending.Count < MaxBlocksOfOneRequest
        && pending.Bytes < MaxBytesOfOneRequest
        && await source.PeekAsync(_options.BlockIdle)
        && format.IsCompatibleWith(BlockPutParameters.FromCid(source.Current.Cid));

    private Task PutSingleAsync(KuboBlock block, CancellationToken cancellationToken) =>
        PutSingleAsync(block, BlockPutParameters.FromCid(block.Cid).SingleTarget, _options.RequestTimeout, cancellationToken);

    private async Task PutSingleAsync(KuboBlock block, string target, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var limit = _transport.Limit(timeout, cancellationToken);
        using var answer = await _transport.PostAsync(target, () => new MultipartBlockContent(block), limit);
        var pending = new UnacknowledgedBlocks();
        pending.Sent(block);
        await ReadAcknowledgementsAsync(answer, pending);
        if (pending.Missing.Count > 0)
            throw NotAcknowledged(block);
    }

    private static InvalidKuboResponseException NotAcknowledged(KuboBlock block) =>
        new($"the daemon did not acknowledge the block {block.Cid}");
}
