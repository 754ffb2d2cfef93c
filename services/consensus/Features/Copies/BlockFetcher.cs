using System.Collections.Concurrent;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Google.Protobuf;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Fetches a good block from other peers, past the IPFS daemon. That fetches no block that it has, even a corrupt one, and stores every
/// block that it does fetch. Thread-safe.
/// </summary>
public sealed class BlockFetcher(IPeerCalls calls, IConsensus consensus, TimeProvider timeProvider, ILogger logger)
{
    private const int MaxPeers = 32;
    private const int MaxRememberedPins = 256;

    // A peer that is down or slow delays the next one no longer than this.
    private static readonly TimeSpan NextPeerDelay = TimeSpan.FromSeconds(1);

    /// <summary>The peer that has last had a block of a pin. Neighboring blocks of a sharded file are mostly in one shard.</summary>
    private readonly ConcurrentDictionary<Cid, PeerId> _lastSources = new();

    /// <summary>Returns bytes that match the CID; null if no peer has them. Allocated peers go first; others may retain it.</summary>
    public async Task<ByteString?> FetchAsync(V1.ReadBlockRequest request, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);
        var pin = request.Pin.ToCid();
        var allocations = consensus.State.Find(pin)?.Allocations ?? [];
        var members = await consensus.PeersAsync(cancellationToken);
        var last = _lastSources.GetValueOrDefault(pin);
        var others = members.Shuffle().OrderByDescending(peer => peer == last).ThenByDescending(consensus.IsTrusted);
        var peers = allocations.OrderByDescending(members.Contains).Union(others);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var requests = new List<Task<ByteString?>>();
        foreach (var peer in peers.Where(peer => peer != calls.LocalPeer).Take(MaxPeers).TakeWhile(_ => !ended.IsCancellationRequested))
        {
            requests.Add(RequestAsync(peer, request, ended));
            Task answered = requests[^1].WaitAsync(NextPeerDelay, timeProvider, ended.Token);
            await answered.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return (await Task.WhenAll(requests)).FirstOrDefault(data => data is not null);
    }

    private async Task<ByteString?> RequestAsync(PeerId peer, V1.ReadBlockRequest request, CancellationTokenSource ended)
    {
        var cid = request.Cid.ToCid();
        try
        {
            var response = (await calls.CallAsync(peer, BlockHandler.Method, request, ended.Token)).GetValueOrThrow();
            if (!response.HasData || BlockHash.Matches(cid, response.Data.Span) != true)
                return null;
            if (_lastSources.Count >= MaxRememberedPins)
                _lastSources.Clear();
            _lastSources[request.Pin.ToCid()] = peer;
            await ended.CancelAsync();
            return response.Data;
        }
        catch (Exception error) when (error is ClusterException or OperationCanceledException)
        {
            ScrubLog.BlockNotRead(logger, cid, peer, error.Message);
            return null;
        }
    }
}
