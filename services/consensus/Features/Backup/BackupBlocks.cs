using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Backup;

/// <summary>Sends the blocks of a backup, and explains those that were not found. Thread-safe.</summary>
internal sealed class BackupBlocks(ClusterBlockReader reader, IConsensus consensus, MetricCache metrics, ICopyCensus census)
{
    private const int MaxMisses = 3;
    private const int MaxMissLength = 200;

    /// <summary>Sends exactly one result for each wanted block, one message at a time. It is valid until its task completes.</summary>
    public async Task ReadAsync(
        IReadOnlyList<Api.WantedBlock> blocks, Func<Api.ReadBlocksResponse, Task> sendAsync, CancellationToken cancellationToken)
    {
        var wanted = blocks.Select(static block => new WantedBlock(block.Pin.ToCid("pin"), block.Cid.ToCid())).ToList();
        var missing = new List<BlockRead>();
        await foreach (var reads in reader.ReadAsync(wanted, new() { IsBackup = true }, cancellationToken))
        {
            missing.AddRange(reads.Where(static read => read.Outcome != BlockOutcome.Found));
            if (reads.Where(static read => read.Outcome == BlockOutcome.Found).Select(ToMessage).ToList() is [_, ..] found)
                await sendAsync(new() { Blocks = { found } });
            foreach (var read in reads)
                PooledBytes.Release(read.Data);
        }

        if (missing.Count > 0)
            await sendAsync(await ExplainAsync(wanted, missing, cancellationToken));
    }

    private static Api.BlockResult ToMessage(BlockRead read) => read.Data.Length <= BackupLimits.MaxBlockBytes
        ? new() { Index = read.Index, Data = read.Data, Links = { read.Links ?? [] }, LinksListed = read.Links is not null }
        : new() { Index = read.Index, Failure = Api.BlockFailure.Unavailable, Reason = "a backup takes no block of more than 3 MiB" };

    /// <summary>Tells the blocks that are lost from those whose pin is gone or has never had a copy. In doubt a block is lost.</summary>
    private async Task<Api.ReadBlocksResponse> ExplainAsync(
        List<WantedBlock> wanted, List<BlockRead> missing, CancellationToken cancellationToken)
    {
        var counted = await census.CountAsync(missing.Select(read => wanted[read.Index].Pin), cancellationToken);
        return new() { Blocks = { missing.Select(Explain) } };

        Api.BlockResult Explain(BlockRead read)
        {
            var block = wanted[read.Index];
            if (consensus.State.Find(block.Pin) is not { } pin)
                return new() { Index = read.Index, Failure = Api.BlockFailure.Removed, Reason = "it has been unpinned" };
            if (counted.GetValueOrDefault(block.Pin) is { NeverHadCopy: true })
                return new() { Index = read.Index, Failure = Api.BlockFailure.Pending, Reason = "it has never had a copy" };

            // Peers that are not allocated are expected to lack the block.
            var misses = read.Misses.Where(miss => !pin.IsRemoteFor(miss.Peer) || miss.Kind == BlockMissKind.Failed).Take(MaxMisses);
            var parts = misses.Select(Describe).Order(StringComparer.Ordinal).Prepend($"no peer has sent the block {block.Cid}");
            return new() { Index = read.Index, Failure = Api.BlockFailure.Unavailable, Reason = string.Join("; ", parts) };
        }
    }

    private string Describe(BlockMiss miss)
    {
        var name = metrics.PingOf(miss.Peer).PeerName is { Length: > 0 } known ? known : miss.Peer.ToString();
        return string.Concat($"{name} {miss.Reason}".ReplaceLineEndings(" ").EnumerateRunes().Take(MaxMissLength));
    }
}
