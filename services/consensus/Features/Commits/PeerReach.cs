using System.Collections.Concurrent;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Commits;

/// <summary>
/// Knows which peers an upload through this one can reach now. Pings do not tell that, because they also arrive through third peers, and
/// stay valid for a while after a peer has fallen silent. Thread-safe.
/// </summary>
internal sealed class PeerReach(IPeerCalls calls, IPinAllocator allocator, TimeProvider timeProvider)
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan SilenceTtl = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<PeerId, long> _silentSince = new();

    public bool Includes(PeerId peer) => peer == calls.LocalPeer
        || (calls.IsConnected(peer) && !(_silentSince.TryGetValue(peer, out var since) && timeProvider.GetElapsedTime(since) < SilenceTtl));

    /// <summary>Asks all peers that could get a copy about a root, only to see which of them respond.</summary>
    public async Task ProbeAsync(Cid root, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ProbeTimeout, timeProvider, cancellationToken);
        var request = new V1.ReportCopiesRequest { Cids = { root.ToByteString() } };
        await Task.WhenAll(allocator.GetMetrics().Peers.Where(peer => peer != calls.LocalPeer).Select(async peer =>
        {
            if (await RespondsAsync(peer))
                _silentSince.TryRemove(peer, out _);
            else
                _silentSince[peer] = timeProvider.GetTimestamp();
        }));

        async Task<bool> RespondsAsync(PeerId peer)
        {
            try
            {
                // The refusal of a peer of v1.1.6 is a response too.
                var result = await calls.CallAsync(peer, CopyReportHandler.Method, request, deadline.Token);
                return result.Error?.Kind is not (PeerFailure.Unreachable or PeerFailure.TimedOut);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                return false;
            }
        }
    }

    /// <summary>
    /// Allocates, and does so again without the peers that are out of reach if too few of the chosen ones are in reach. If that leaves too
    /// few, the first choice stands, because a peer may only be slow.
    /// </summary>
    /// <param name="required">The number of peers that the upload waits for.</param>
    /// <param name="named">The peers that the client has chosen, which are never passed over.</param>
    /// <param name="allocate">Allocates without some further peers.</param>
    public IReadOnlyList<PeerId> Prefer(
        int required, IReadOnlyList<PeerId> named, Func<IEnumerable<PeerId>, IReadOnlyList<PeerId>> allocate)
    {
        var chosen = allocate([]);
        if (chosen.Count(IsUsable) >= required || allocator.GetMetrics().Peers.Union(chosen).Count(IsUsable) < required)
            return chosen;
        try
        {
            return allocate(allocator.GetMetrics().Peers.Union(chosen).Where(peer => !IsUsable(peer)));
        }
        catch (ClusterException error) when (error.Cause is ErrorCause.NotEnoughPeers or ErrorCause.PlacementRule)
        {
            return chosen;
        }

        bool IsUsable(PeerId peer) => Includes(peer) || named.Contains(peer);
    }
}
