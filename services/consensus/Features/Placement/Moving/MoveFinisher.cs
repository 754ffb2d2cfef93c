using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Makes the second write of every move in the pinset, whichever peer or command made the first. Not thread-safe.</summary>
public sealed class MoveFinisher(
    PeerId localPeer, IConsensus consensus, MetricCache metrics, ICopyConfirmer confirmer, Reallocator reallocator,
    PlacementReader placement, IMovePeers movePeers, TimeProvider timeProvider, MoveCoordinator coordinator, ICopyCensus census)
{
    private byte[] _cursor = [];

    /// <summary>Whether the last step left further pages for the local peer.</summary>
    public bool HasMore { get; private set; }

    /// <summary>Handles the next page of moving pins; returns whether a move was completed.</summary>
    public async Task<bool> StepAsync(CancellationToken cancellationToken)
    {
        HasMore = false;
        var pins = ReadPage();
        var local = localPeer;
        foreach (var peer in pins.Where(pin => pin.LeavingPeers.Contains(local)).SelectMany(CopyFacts.GetStayingPeers).Distinct())
            movePeers.Link(peer);
        if (pins.Count == 0 || !await coordinator.IsLocalAsync(cancellationToken))
            return false;
        if (await placement.GetStandingAsync(cancellationToken) != Standing.Majority)
            return false;

        HasMore = _cursor.Length > 0;

        // The newest holder goes first. The others would hash while they serve its fetch, and be asked again in each round until it ends.
        var confirmed = await ConfirmAsync(
            pins.Where(pin => pin.GetStayingPeers().All(metrics.IsServing)), static peers => peers.TakeLast(1), cancellationToken);
        var fetched = pins.IntersectBy(confirmed.Select(static copy => copy.Cid), static pin => pin.Cid);
        confirmed.UnionWith(await ConfirmAsync(fetched, static peers => peers.SkipLast(1), cancellationToken));
        var writes = pins.Select(pin => ReplicaPlanner.PlanFinish(pin, peer => confirmed.Contains((pin.Cid, peer))))
            .OfType<Reallocation>().ToList();
        var unfinished = pins.ExceptBy(writes.Select(static write => write.Stored.Cid), static pin => pin.Cid).ToList();
        writes.AddRange(await DropEmptyHoldersAsync(unfinished, cancellationToken));
        return (await reallocator.CommitAsync(writes, cancellationToken)).Count > 0;
    }

    /// <summary>
    /// Plans to take pins off draining peers that never got the content. Those have nothing to lose, and the new holders of content that
    /// no node has would never confirm it. A draining peer first vouches for the requests of users, which would otherwise count as lost.
    /// </summary>
    private async Task<IEnumerable<Reallocation>> DropEmptyHoldersAsync(List<Pin> pins, CancellationToken cancellationToken)
    {
        var writes = new Dictionary<Cid, Reallocation>();
        foreach (var peer in consensus.State.Jobs.GetPeers(ClusterJobType.Drain, timeProvider.GetUtcNow()).Where(metrics.IsServing))
        {
            var leaving = pins.FindAll(pin => pin.LeavingPeers.Contains(peer) && pin.GetStayingPeers().Length > 0);
            if (leaving.Count == 0)
                continue;
            var isPinned = await confirmer.ProbeAsync(peer, leaving, cancellationToken);
            foreach (var pin in leaving.Where((_, i) => isPinned[i] == false))
            {
                PeerId[] others = [.. pin.Allocations!.Except([peer])];
                writes.TryAdd(pin.Cid, new Reallocation(pin, others) { LeavingPeers = [.. pin.LeavingPeers.Intersect(others)] });
            }
        }

        foreach (var cid in await FirstFetchProof.PassOnAsync(census, SelectRequested(writes.Keys), cancellationToken))
            writes.Remove(cid);
        return writes.Values;
    }

    private Cid[] SelectRequested(IEnumerable<Cid> cids)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        return [.. cids.Where(snapshot.Owned.IsRequestedByCid)];
    }

    private List<Pin> ReadPage()
    {
        var pins = new List<Pin>();
        using var snapshot = consensus.State.CreateSnapshot();
        using var moving = snapshot.Moving(_cursor);
        while (pins.Count < CopyLimits.MaxCids && moving.MoveNext())
            pins.Add(snapshot.Find(moving.Cid)!);
        _cursor = pins.Count == CopyLimits.MaxCids ? moving.Position.ToArray() : [];
        return pins;
    }

    private async Task<HashSet<(Cid Cid, PeerId Peer)>> ConfirmAsync(
        IEnumerable<Pin> pins, Func<PeerId[], IEnumerable<PeerId>> selectHolders, CancellationToken cancellationToken)
    {
        var requests = pins.SelectMany(pin => selectHolders(pin.GetStayingPeers()), static (pin, peer) => (Pin: pin, Peer: peer))
            .GroupBy(static copy => copy.Peer, static copy => copy.Pin)
            .Select(group => ConfirmAsync(group.Key, [.. group], cancellationToken));
        return [.. (await Task.WhenAll(requests)).SelectMany(static copies => copies)];
    }

    private async Task<IEnumerable<(Cid, PeerId)>> ConfirmAsync(PeerId peer, Pin[] pins, CancellationToken cancellationToken)
    {
        var confirmations = await movePeers.ConfirmAsync(peer, pins, cancellationToken);
        return pins.Where((_, i) => confirmations[i]).Select(pin => (pin.Cid, peer));
    }
}
