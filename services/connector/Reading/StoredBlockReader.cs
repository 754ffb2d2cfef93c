using System.Buffers;
using Cluster.Connector.Healing;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Ipld;
using KuboRpc;
using BlockFailure = Cluster.Contracts.Api.V1.BlockFailure;
using BlockResult = Cluster.Contracts.Api.V1.BlockResult;

namespace Cluster.Connector.Reading;

/// <summary>Reads many blocks from the IPFS daemon for a backup, a few at a time. Thread-safe.</summary>
public sealed class StoredBlockReader(KuboClient kubo, IBlockRepository repository)
{
    private const int MaxConcurrentReads = 4;

    /// <summary>A fetch mostly waits for the network.</summary>
    private const int MaxConcurrentFetches = 16;

    /// <summary>Smaller results share a message, until it has this size.</summary>
    private const int MessageBytes = 64 << 10;

    /// <summary>Sends one result for each CID, in their order. A message is valid only until its task has completed.</summary>
    /// <param name="cids">The blocks.</param>
    /// <param name="fetch">Whether the IPFS daemon fetches the blocks that it lacks.</param>
    /// <param name="sendAsync">Sends a message.</param>
    /// <param name="cancellationToken">Cancels the reads.</param>
    public async Task ReadAsync(
        IReadOnlyList<Cid> cids, bool fetch, Func<StoredBlocks, Task> sendAsync, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var width = Math.Min(cids.Count, fetch ? MaxConcurrentFetches : MaxConcurrentReads);
        var buffers = Enumerable.Range(0, width).Select(static _ => new ArrayBufferWriter<byte>()).ToArray();
        var reads = Enumerable.Range(0, width).Select(StartRead).ToArray();
        try
        {
            var (message, bytes) = (new StoredBlocks(), 0);
            for (var index = 0; index < cids.Count; index++)
            {
                var result = await reads[index % width];
                message.Blocks.Add(result);
                if ((bytes += result.CalculateSize()) >= MessageBytes || index == cids.Count - 1)
                {
                    await sendAsync(message);
                    (message, bytes) = (new StoredBlocks(), 0);
                }
                else
                {
                    // The next read overwrites the buffer.
                    result.Data = ByteString.CopyFrom(result.Data.Span);
                }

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

        Task<BlockResult> StartRead(int index) => ReadOneAsync(index, cids[index], fetch, buffers[index % width], ended.Token);
    }

    private static BlockResult Fail(int index, string reason) =>
        new() { Index = index, Failure = BlockFailure.Unavailable, Reason = reason };

    private async Task<BlockResult> ReadOneAsync(
        int index, Cid cid, bool fetch, ArrayBufferWriter<byte> buffer, CancellationToken cancellationToken)
    {
        if (!await kubo.TryReadLocalBlockAsync(cid, buffer, cancellationToken)
            && !(fetch && await repository.TryFetchAsync(cid, cancellationToken)
                && await kubo.TryReadLocalBlockAsync(cid, buffer, cancellationToken)))
        {
            return Fail(index, fetch ? "could not fetch it" : "lacks it");
        }

        var result = new BlockResult { Index = index, Data = UnsafeByteOperations.UnsafeWrap(buffer.WrittenMemory) };
        try
        {
            if (BackupLimits.NeedsLinks(cid))
                result.Links.Add((await kubo.GetLinksAsync(cid, cancellationToken)).Select(static link => link.ToByteString()));
        }
        catch (KuboException error) when (!error.IsDaemonAway)
        {
            return Fail(index, $"cannot read its links: {error.Message}");
        }

        return result.Data.Length + result.Links.Sum(static link => link.Length + 2) <= BackupLimits.MaxBlockBytes
            ? result
            : Fail(index, "has it, but a backup takes no block of more than 3 MiB");
    }
}
