using Cluster.Connector.BlockStores;
using Cluster.Connector.Healing;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Ipld;
using KuboRpc;
using BlockResult = Cluster.Contracts.Api.V1.BlockResult;

namespace Cluster.Connector.Reading;

/// <summary>Reads many blocks from the IPFS daemon, for the block reader of this or another peer. Thread-safe.</summary>
public sealed class StoredBlockReader(KuboClient kubo, IBlockStore blocks, IBlockRepository repository, StoreInspector store)
{
    /// <summary>A fetch mostly waits for the network.</summary>
    private const int MaxConcurrentFetches = 16;

    /// <summary>Sends one result for each CID. A message is valid only until its task has completed.</summary>
    public async Task ReadAsync(StoredBlocksRequest request, Func<StoredBlocks, Task> sendAsync, CancellationToken cancellationToken)
    {
        var cids = request.Cids.Select(static cid => cid.ToCid()).ToArray();
        var hasForeignHash = cids.DistinctBy(static cid => cid.Multihash.Code).Any(static cid => BlockHash.Matches(cid, []) is null);
        var isHashed = hasForeignHash && (await store.DescribeAsync(cancellationToken)).HashesReads;
        var writer = new StoredBlockWriter(cids.Length, isHashed, sendAsync);
        if (request.Bulk)
            await ReadTogetherAsync(cids, writer, cancellationToken);
        var indexes = writer.Remaining.ToArray();
        await blocks.ReadAsync(Array.ConvertAll(indexes, index => cids[index]), OnBlockAsync, cancellationToken);
        await writer.FlushAsync();
        await FetchAsync(request, cids, writer, cancellationToken);

        async Task OnBlockAsync(StoredBlock block)
        {
            var index = indexes[block.Index];
            if (block.State == LocalBlockState.Read)
                await writer.WriteAsync(await DescribeAsync(request, index, cids[index], block.Data, cancellationToken));
            else if (!await MayFetchAsync(request, block.State, cancellationToken))
                await writer.WriteAsync(StoredBlockWriter.Fail(index, "lacks it"), isMissing: true);
        }
    }

    private async Task ReadTogetherAsync(Cid[] cids, StoredBlockWriter writer, CancellationToken cancellationToken)
    {
        var wanted = writer.Remaining.Where(index => !BackupLimits.NeedsLinks(cids[index])).ToList();
        Dictionary<Cid, IGrouping<Cid, int>>? unread = null;
        await blocks.ReadTogetherAsync(wanted.ConvertAll(index => cids[index]), WriteAsync, cancellationToken);

        async Task WriteAsync(KuboBlock block)
        {
            unread ??= wanted.GroupBy(index => RawCid.From(cids[index])).ToDictionary(static group => group.Key);
            if (!unread.Remove(block.Cid, out var indexes))
                return;
            foreach (var index in indexes.Where(index => BlockLinks.Read(cids[index].Codec, block.Data.Span) is not null))
                await writer.WriteAsync(new() { Index = index, Data = UnsafeByteOperations.UnsafeWrap(block.Data) });
        }
    }

    // The proxy of another cluster shows the blocks of only one of its peers, which has to fetch the rest from the others.
    private async Task<bool> MayFetchAsync(StoredBlocksRequest request, LocalBlockState state, CancellationToken cancellationToken) =>
        request.Fetch || (request.Expected && state == LocalBlockState.Missing && (await store.DescribeAsync(cancellationToken)).IsCluster);

    /// <summary>Has the IPFS daemon fetch the blocks that have no result yet.</summary>
    private async Task FetchAsync(StoredBlocksRequest request, Cid[] cids, StoredBlockWriter writer, CancellationToken cancellationToken)
    {
        using var turn = new SemaphoreSlim(1);
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentFetches, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(writer.Remaining.ToList(), options, async (index, token) =>
        {
            var cid = cids[index];
            var result = await repository.TryFetchAsync(cid, token) && await repository.ReadAsync(cid, token) is { } data
                ? await DescribeAsync(request, index, cid, data, token)
                : StoredBlockWriter.Fail(index, "could not fetch it");
            await turn.WaitAsync(token);
            try
            {
                // A fetch that fails takes long, and the caller limits the time between two messages.
                await writer.WriteAsync(result);
                await writer.FlushAsync();
            }
            finally
            {
                turn.Release();
            }
        });
    }

    /// <summary>Returns the result for the bytes of a block, with its links if the caller cannot decode them.</summary>
    private async ValueTask<BlockResult> DescribeAsync(
        StoredBlocksRequest request, int index, Cid cid, ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        var result = new BlockResult { Index = index, Data = UnsafeByteOperations.UnsafeWrap(data) };
        if (!BackupLimits.NeedsLinks(cid) && !(request.Bulk && BlockLinks.Read(cid.Codec, data.Span) is null))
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
