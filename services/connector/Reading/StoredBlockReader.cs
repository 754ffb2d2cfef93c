using System.Buffers;
using Cluster.Connector.Healing;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Ipld;
using KuboRpc;
using BlockResult = Cluster.Contracts.Api.V1.BlockResult;

namespace Cluster.Connector.Reading;

/// <summary>Reads many blocks from the IPFS daemon, for the block reader of this or another peer. Thread-safe.</summary>
public sealed class StoredBlockReader(KuboClient kubo, IBlockRepository repository, StoreInspector store, ILogger logger)
{
    private const int MaxConcurrentReads = 4;

    /// <summary>A fetch mostly waits for the network.</summary>
    private const int MaxConcurrentFetches = 16;

    /// <summary>Sends one result for each CID. A message is valid only until its task has completed.</summary>
    public async Task ReadAsync(StoredBlocksRequest request, Func<StoredBlocks, Task> sendAsync, CancellationToken cancellationToken)
    {
        var cids = request.Cids.Select(static cid => cid.ToCid()).ToArray();
        var hasForeignHash = cids.DistinctBy(static cid => cid.Multihash.Code).Any(static cid => BlockHash.Matches(cid, []) is null);
        var isHashed = hasForeignHash && (await store.DescribeAsync(cancellationToken)).HashesReads;
        var writer = new StoredBlockWriter(cids.Length, isHashed, sendAsync);
        if (request.Bulk && cids.Length >= BlockExport.MinBlocks)
        {
            // A sample shows whether the blocks are small, and are here.
            var sample = Enumerable.Range(0, MaxConcurrentReads).Select(index => index * cids.Length / MaxConcurrentReads);
            await ReadEachAsync(request, cids, [.. sample], writer, cancellationToken);
            await writer.FlushAsync();
            if (writer.SmallBlocks > MaxConcurrentReads / 2)
                await ExportAsync(cids, writer, cancellationToken);
        }

        await ReadEachAsync(request, cids, [.. writer.Remaining], writer, cancellationToken);
        await writer.FlushAsync();
    }

    private async Task ExportAsync(Cid[] cids, StoredBlockWriter writer, CancellationToken cancellationToken)
    {
        var wanted = writer.Remaining.Where(index => !BackupLimits.NeedsLinks(cids[index]))
            .GroupBy(index => BlockExport.ToRaw(cids[index])).ToDictionary(static group => group.Key);
        await BlockExport.RunAsync(kubo, wanted.Keys, WriteAsync, logger, cancellationToken);

        async Task WriteAsync(KuboBlock block)
        {
            if (!wanted.Remove(block.Cid, out var indexes))
                return;
            foreach (var index in indexes.Where(index => BlockLinks.Read(cids[index].Codec, block.Data.Span) is not null))
                await writer.WriteAsync(new() { Index = index, Data = UnsafeByteOperations.UnsafeWrap(block.Data) });
        }
    }

    private async Task ReadEachAsync(
        StoredBlocksRequest request, Cid[] cids, int[] indexes, StoredBlockWriter writer, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var width = Math.Min(indexes.Length, request.Fetch ? MaxConcurrentFetches : MaxConcurrentReads);
        var buffers = Enumerable.Range(0, width).Select(static _ => new ArrayBufferWriter<byte>()).ToArray();
        var reads = Enumerable.Range(0, width).Select(StartRead).ToArray();
        try
        {
            for (var position = 0; position < indexes.Length; position++)
            {
                var result = await reads[position % width];
                await writer.WriteAsync(result ?? StoredBlockWriter.Fail(indexes[position], "lacks it"), isMissing: result is null);

                // A fetch that fails takes long, and the caller limits the time between two messages.
                if (request.Fetch || result is { Reason.Length: > 0 })
                    await writer.FlushAsync();
                if (position + width < indexes.Length)
                    reads[position % width] = StartRead(position + width);
            }
        }
        finally
        {
            // Only the first error counts.
            await ended.CancelAsync();
            await Task.WhenAll((IEnumerable<Task>)reads).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Task<BlockResult?> StartRead(int position) =>
            ReadOneAsync(request, indexes[position], cids[indexes[position]], buffers[position % width], ended.Token);
    }

    /// <summary>Returns null if the IPFS daemon lacks the block.</summary>
    private async Task<BlockResult?> ReadOneAsync(
        StoredBlocksRequest request, int index, Cid cid, ArrayBufferWriter<byte> buffer, CancellationToken cancellationToken)
    {
        var state = await kubo.InspectLocalBlockAsync(cid, buffer, cancellationToken);
        if (state != LocalBlockState.Read)
        {
            // The proxy of another cluster shows the blocks of only one of its peers, which has to fetch the rest from the others.
            var mayBeElsewhere = request.Expected && state == LocalBlockState.Missing;
            if (!request.Fetch && !(mayBeElsewhere && (await store.DescribeAsync(cancellationToken)).IsCluster))
                return null;
            var isFetched = await repository.TryFetchAsync(cid, cancellationToken);
            if (!isFetched || !await kubo.TryReadLocalBlockAsync(cid, buffer, cancellationToken))
                return StoredBlockWriter.Fail(index, "could not fetch it");
        }

        var result = new BlockResult { Index = index, Data = UnsafeByteOperations.UnsafeWrap(buffer.WrittenMemory) };
        if (!BackupLimits.NeedsLinks(cid) && !(request.Bulk && BlockLinks.Read(cid.Codec, buffer.WrittenSpan) is null))
            return result;
        try
        {
            result.Links.Add((await kubo.GetLinksAsync(cid, cancellationToken)).Select(static link => link.ToByteString()));
            result.LinksListed = true;
            return result;
        }
        catch (KuboException error) when (!error.IsDaemonAway)
        {
            // A block of a known codec is then corrupt or malformed, which the caller sees for itself.
            return BackupLimits.NeedsLinks(cid) ? StoredBlockWriter.Fail(index, $"cannot read its links: {error.Message}") : result;
        }
    }
}
