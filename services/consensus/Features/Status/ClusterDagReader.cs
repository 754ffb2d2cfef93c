using Cluster.Consensus.Clients;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Ipld;

namespace Cluster.Consensus.Status;

/// <summary>Reads the blocks of cluster DAGs through the local IPFS daemon, and remembers their links. Thread-safe.</summary>
public sealed class ClusterDagReader(IIpfsConnector daemon, TimeProvider timeProvider) : IClusterDagReader
{
    private const string Prefix = "error reading clusterDAG block from ipfs: ";
    private const int MaxCachedLinks = 500_000;

    /// <summary>The time after the start of a search at which its callers stop waiting.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>A search goes on without its callers, so that a lost block delays only one of them in this time.</summary>
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<Cid, Read> _reads = [];
    private int _cachedLinks;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Cid>> ReadLinksAsync(Cid clusterDag, CancellationToken cancellationToken)
    {
        var read = GetRead(clusterDag);
        try
        {
            var left = Patience - timeProvider.GetElapsedTime(read.StartedAt);
            return await read.Links.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, timeProvider, cancellationToken);
        }
        catch (TimeoutException error)
        {
            var text = $"{Prefix}no peer has sent the block {clusterDag} of the list of shards. "
                + "If no peer has it any more, add the file again with --shard";
            throw new ClusterException(ClusterErrorKind.Internal, text, error);
        }
    }

    private Read GetRead(Cid block)
    {
        lock (_lock)
        {
            if (_reads.TryGetValue(block, out var read) && read.Links is { IsFaulted: false, IsCanceled: false })
                return read;
            if (_cachedLinks + _reads.Count > MaxCachedLinks)
            {
                _reads.Clear();
                _cachedLinks = 0;
            }

            return _reads[block] = new Read(FetchAsync(block), timeProvider.GetTimestamp());
        }
    }

    private async Task<IReadOnlyList<Cid>> FetchAsync(Cid cid)
    {
        using var deadline = new Deadline(SearchTimeout, timeProvider, CancellationToken.None);
        try
        {
            // Kubo need not hash what it reads, and a wrong list would have the wrong shards removed.
            var block = await daemon.GetBlockAsync(cid, deadline.Token);
            var links = BlockHash.Matches(cid, block.Span) != false
                ? DagCbor.Links(block.Span)
                : throw new FormatException($"block {cid} is corrupt; \"scrub\" heals it if another peer has a good copy");
            lock (_lock)
                _cachedLinks += links.Count;
            return links;
        }
        catch (Exception error) when (error is ClusterException or FormatException or OperationCanceledException)
        {
            throw deadline.HasExpired
                ? new TimeoutException(error.Message, error)
                : new ClusterException(ClusterErrorKind.Internal, Prefix + error.Message, error);
        }
    }

    private sealed record Read(Task<IReadOnlyList<Cid>> Links, long StartedAt);
}
