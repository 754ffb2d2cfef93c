using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Serving;

/// <summary>
/// Finds a block by its own CID. The pinset knows only roots, so the peers are asked: the local one, then the one that had the reader's
/// previous block, then the others at once. Thread-safe.
/// </summary>
internal sealed class BlockSearch(IPeerCalls calls, ContentLocator locator, BlockFetcher fetcher, TimeProvider timeProvider, ILogger logger)
{
    public const int MaxSearchesPerSecond = 200;

    private static readonly TimeSpan NextStepDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(8);

    private readonly ExpiringCache<Cid, bool> _misses = new(TimeSpan.FromSeconds(10), timeProvider);
    private readonly Lock _lock = new();
    private long _secondStart;
    private int _searches;

    /// <exception cref="ClusterException">The block was not found, and a peer that may have it did not respond.</exception>
    public async Task<V1.SearchBlockResponse> SearchAsync(Cid cid, PeerId likelyPeer, CancellationToken cancellationToken)
    {
        var started = timeProvider.GetTimestamp();
        using var deadline = new Deadline(SearchTimeout, timeProvider, cancellationToken);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
        var requests = new List<Task<V1.SearchBlockResponse?>>();
        try
        {
            if (await AskFirstAsync(calls.LocalPeer) is { } local)
                return local;
            if (_misses.TryGet(cid, out _))
                return new();
            var others = (await locator.ChooseHoldersAsync(null, cancellationToken))
                .Where(static holder => !holder.Local && !holder.Offline).Select(static holder => holder.Peer.ToPeerId()).ToList();
            if (others.Remove(likelyPeer) && await AskFirstAsync(likelyPeer) is { } near)
                return near;
            if (others.Count > 0 && !TryCountSearch())
                return new() { Throttled = true };
            requests.AddRange(others.Select(peer => AskAsync(peer, cid, ended.Token)));
            var isConclusive = true;
            await foreach (var request in Task.WhenEach(requests))
            {
                var response = await request;
                if (response is { HasData: true })
                    return response;
                isConclusive &= response is not null;
            }

            if (!isConclusive)
                throw new ClusterException(ClusterErrorKind.Unavailable, "a peer that may have the block does not respond");
            _misses.Set(cid, true, started);
            return new();
        }
        finally
        {
            await ended.CancelAsync();
        }

        async Task<V1.SearchBlockResponse?> AskFirstAsync(PeerId peer)
        {
            var request = AskAsync(peer, cid, ended.Token);
            requests.Add(request);
            Task answered = request.WaitAsync(NextStepDelay, timeProvider, ended.Token);
            await answered.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return request.IsCompleted && await request is { HasData: true } found ? found : null;
        }
    }

    /// <summary>Returns a block of a sharded pin. Its shards may lie on any peer, so the search of healing is used for it.</summary>
    public async Task<V1.SearchBlockResponse> SearchShardsAsync(Cid cid, Cid pin, CancellationToken cancellationToken)
    {
        using var localDeadline = new Deadline(NextStepDelay * 2, timeProvider, cancellationToken);
        if (await AskAsync(calls.LocalPeer, cid, localDeadline.Token) is { HasData: true } local)
            return local;
        var request = new V1.ReadBlockRequest { Cid = cid.ToByteString(), Pin = pin.ToByteString() };
        return await fetcher.FetchAsync(request, cancellationToken) is { } data ? new() { Data = data } : new();
    }

    /// <summary>Returns the verified block, an empty response if the peer lacks it, or null if the peer does not respond.</summary>
    private async Task<V1.SearchBlockResponse?> AskAsync(PeerId peer, Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            var request = new V1.ReadBlockRequest { Cid = cid.ToByteString(), Pin = cid.ToByteString() };
            var result = await calls.CallAsync(peer, BlockHandler.Method, request, cancellationToken);
            if (result.Error?.Kind == PeerFailure.Unsupported)
                return new();
            var block = result.GetValueOrThrow();
            return block.HasData && BlockHash.Matches(cid, block.Data.Span) == true
                ? new() { Data = block.Data, Peer = (peer == calls.LocalPeer ? default : peer).ToByteString() }
                : new();
        }
        catch (Exception error) when (error is ClusterException or OperationCanceledException)
        {
            ServingLog.BlockNotRead(logger, cid, peer, error.Message);
            return null;
        }
    }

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
