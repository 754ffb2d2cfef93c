using Cluster.Connector.Blocks;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Resuming;

/// <summary>One attempt to complete a DAG of which a part is stored. The rows of the table are its position. Not thread-safe.</summary>
internal sealed class ResumedFetch(
    IResumingKubo kubo, BlockIndex index, Cid root, IProgress<KuboPinProgress>? progress, TimeProvider timeProvider)
{
    private const int MaxConcurrentBlocks = 16;

    /// <summary>Kubo reports the progress of its pins as often.</summary>
    private static readonly TimeSpan ReportInterval = TimeSpan.FromMilliseconds(500);

    private KuboPinProgress _reached;
    private long? _reportedAt;
    private long _arrivals;

    /// <summary>The distinct blocks that the last walk has found, and their size.</summary>
    public KuboPinProgress Total { get; private set; }

    /// <summary>Walks the DAG once, and fetches or heals what it lacks.</summary>
    /// <returns>Null if each block has matched its hash once, and has its file. Otherwise a block that only Kubo can decode.</returns>
    public async Task<Cid?> CompleteAsync(CancellationToken cancellationToken)
    {
        using var walk = new ArrivalWalk(index, kubo.GetFileSize, root) { OnPassed = Report };
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Task<(Cid Block, BlockFacts Facts)>> running = [];
        try
        {
            while (true)
            {
                while (running.Count < MaxConcurrentBlocks && await walk.FindUnknownAsync(cancellationToken) is { } unknown)
                    running.Add(ObtainAsync(unknown, ended.Token));
                if (running.Count == 0 || walk.Undecoded is not null)
                    break;
                var next = await Task.WhenAny(running);
                running.Remove(next);
                var (block, facts) = await next;
                walk.Pass(block, facts);
            }
        }
        finally
        {
            await ended.CancelAsync();
            await ((Task)Task.WhenAll(running)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Total = new(walk.Passed.Blocks, walk.Passed.Bytes);
        return walk.Undecoded;
    }

    private async Task<(Cid, BlockFacts)> ObtainAsync(Cid block, CancellationToken cancellationToken)
    {
        // An inline block has no file, but Kubo must accept its CID.
        if (BlockIndex.IsInline(block) || kubo.GetFileSize(block.Multihash) is null)
            await FetchAsync(block, cancellationToken);
        if (await index.ReadAsync(block, cancellationToken) is { } facts)
            return (block, facts);

        // Kubo does not fetch a block whose file it has.
        var obstacle = await kubo.HealAsync(block, root, cancellationToken);
        return await index.ReadAsync(block, cancellationToken) is { } healed
            ? (block, healed)
            : throw new InvalidKuboResponseException($"block {block} is damaged; not healed: {obstacle ?? "check the disk"}");
    }

    /// <summary>Like a pin in Kubo, it gives up only when no other block arrives either.</summary>
    private async Task FetchAsync(Cid block, CancellationToken cancellationToken)
    {
        while (Volatile.Read(ref _arrivals) is var before && !await kubo.TryFetchAsync(block, cancellationToken))
        {
            if (Volatile.Read(ref _arrivals) == before)
                throw new KuboTimeoutException("context canceled", KuboErrorCause.NoProgress);
        }

        Interlocked.Increment(ref _arrivals);
    }

    /// <summary>A second walk repeats the figures of the first, which shows that the pin is alive.</summary>
    private void Report((long Blocks, long Bytes) passed)
    {
        _reached = new(Math.Max(_reached.Nodes, passed.Blocks), Math.Max(_reached.Bytes, passed.Bytes));
        if (_reportedAt is { } at && timeProvider.GetElapsedTime(at) < ReportInterval)
            return;
        _reportedAt = timeProvider.GetTimestamp();
        progress?.Report(_reached);
    }
}
