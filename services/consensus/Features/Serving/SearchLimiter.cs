using Cluster.Consensus.Copies;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Serving;

/// <summary>
/// Limits what readers can cost by asking for blocks by their own CIDs. The pinset knows only roots, so many peers have to be asked, unless
/// the local one or the source of the reader's previous block has it. Thread-safe.
/// </summary>
internal sealed class SearchLimiter(
    ClusterBlockReader reader,
    BlockSources sources,
    IConsensus consensus,
    ClusterOptions options,
    PeerId localPeer,
    TimeProvider timeProvider)
{
    public const int MaxSearchesPerSecond = 200;

    // A near peer that is slow only widens the search, which asks it again and waits for as long as its bytes arrive.
    private static readonly BlockReadOptions NearRead = new() { Timeout = TimeSpan.FromSeconds(2) };
    private static readonly BlockReadOptions WideRead = new() { AsksAllAtOnce = true };

    private readonly ExpiringCache<Cid, bool> _misses = new(TimeSpan.FromSeconds(10), timeProvider);
    private readonly Lock _lock = new();
    private long _secondStart;
    private int _searches;

    /// <summary>Looks for a block. No limit applies if its pin is known.</summary>
    /// <exception cref="ClusterException">A block without a pin was not found, and a peer that may have it did not respond.</exception>
    public async Task<V1.SearchBlockResponse> SearchAsync(WantedBlock block, PeerId likelyPeer, CancellationToken cancellationToken)
    {
        if (block.Pin.IsDefined)
            return ToMessage(await reader.ReadOneAsync(block, new(), cancellationToken));
        var started = timeProvider.GetTimestamp();
        var isKnownMiss = _misses.TryGet(block.Cid, out _);
        PeerId[] near = !isKnownMiss && likelyPeer != default && MayAsk(likelyPeer) ? [localPeer, likelyPeer] : [localPeer];
        var read = await reader.ReadOneAsync(block, NearRead with { Peers = near }, cancellationToken);
        if (read.Outcome == BlockOutcome.Found || isKnownMiss)
            return ToMessage(read);

        var members = sources.Sort(null, (await sources.ListMembersAsync(cancellationToken)).Where(MayAsk));
        var others = near.Union(members).Take(ContentLocator.MaxHolders).Except(ListResponders(read)).ToList();
        if (others.Count > 0 && !TryCountSearch())
            return new() { Throttled = true };
        read = await reader.ReadOneAsync(block, WideRead with { Peers = others }, cancellationToken);
        if (read.Outcome == BlockOutcome.Found)
            return ToMessage(read);
        if (others.Except(ListResponders(read)).Any())
            throw new ClusterException(ClusterErrorKind.Unavailable, "a peer that may have the block does not respond");
        _misses.Set(block.Cid, true, started);
        return new();
    }

    /// <summary>Includes the peers of v1.1.6, because a later search would get nothing from them either.</summary>
    private static IEnumerable<PeerId> ListResponders(BlockRead read) =>
        read.Misses.Where(static miss => miss.Kind != BlockMissKind.Failed).Select(static miss => miss.Peer);

    /// <summary>No pin vouches for such a block, so a peer whose copies do not count could have the gateway serve anything.</summary>
    private bool MayAsk(PeerId peer) =>
        !options.FollowerMode && sources.IsOnline(peer) && new TrustPolicy(consensus, options).CountsCopiesOf(peer);

    private V1.SearchBlockResponse ToMessage(BlockRead read) => read.Outcome == BlockOutcome.Found
        ? new() { Data = read.Data, Peer = (read.Source == localPeer ? default : read.Source).ToByteString() }
        : new();

    private bool TryCountSearch()
    {
        lock (_lock)
        {
            if (timeProvider.GetElapsedTime(_secondStart) >= TimeSpan.FromSeconds(1))
                (_secondStart, _searches) = (timeProvider.GetTimestamp(), 0);
            return ++_searches <= MaxSearchesPerSecond;
        }
    }
}
