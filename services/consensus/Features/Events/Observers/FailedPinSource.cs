using Cluster.Consensus.Clients;
using Cluster.Consensus.Figures;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Placement;
using Cluster.Contracts;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Events;

/// <summary>Asks the running peers for the sizes of their queues, and lists the failures of those that have any. Thread-safe.</summary>
internal sealed class FailedPinSource(
    PlacementReader placement, IPeerCalls calls, IPinTracker tracker, IRemotePeers remote, ClusterOptions options) : IFailedPinSource
{
    private const int MaxPinsPerPeer = 10_000;

    public int CountPeers() => placement.GetLivePeers().Count;

    public async Task<(IReadOnlyCollection<Cid> Failed, bool IsBusy)> ReadAsync(CancellationToken cancellationToken)
    {
        // Other peers report nothing to a follower.
        if (options.FollowerMode)
            return ([], false);
        PeerId[] peers = [.. placement.GetLivePeers().Where(placement.CreateView().IsReliable)];
        var failed = new HashSet<Cid>();
        var isBusy = false;
        foreach (var (peer, result) in await calls.CallAllAsync(peers, TrackerCountsHandler.Method, new(), cancellationToken))
        {
            if (!result.Succeeded)
            {
                isBusy |= result.Error.Kind is PeerFailure.Busy or PeerFailure.TimedOut or PeerFailure.Unreachable;
                continue;
            }

            isBusy |= result.Value.Queue.PinQueued + result.Value.Queue.Pinning > 0;
            if (result.Value.Queue.PinErrors > 0)
                failed.UnionWith(await ListAsync(peer, cancellationToken));
        }

        return (failed, isBusy);
    }

    private async Task<List<Cid>> ListAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var source = peer == calls.LocalPeer ? tracker : remote.TrackerOf(peer);
        var cids = new List<Cid>();
        await foreach (var page in source.StatusAllAsync((int)TrackerStatus.PinError, 0, cancellationToken))
        {
            cids.AddRange(page.Decode().Items.Select(static status => status.Cid.ToCid()));
            if (cids.Count >= MaxPinsPerPeer)
                break;
        }

        return cids;
    }
}
