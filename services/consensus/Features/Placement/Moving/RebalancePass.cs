using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Pinset;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>One pass of a rebalance, page by page: it sums the sizes, mends regions, then evens the shares. Not thread-safe.</summary>
internal sealed class RebalancePass(IConsensus consensus, ICopyCensus census, PlacementReader placement, IMovePeers movePeers)
{
    private readonly Dictionary<PeerId, (long Bytes, long Unsized)> _allocated = [];
    private (long Bytes, long Count) _sized;
    private Phase _phase;
    private Cid _after;

    private enum Phase
    {
        Measuring,
        Regions,
        Shares,
        Completed,
    }

    public bool IsCompleted => _phase == Phase.Completed;

    /// <summary>Whether another pass may find more, because this one planned moves or skipped pins that are being moved.</summary>
    public bool NeedsRepetition { get; private set; }

    /// <summary>The usage before the planned moves.</summary>
    public IReadOnlyList<PeerUsage> Usage { get; private set; } = [];

    public BalancePlanner Planner { get; private set; } = new([], 1);

    /// <summary>Handles the next page and returns its moves, which later pages count as made.</summary>
    public async Task<List<Move>> ReadAsync(PlacementView view, CancellationToken cancellationToken)
    {
        var cids = ReadPage();
        var moves = new List<Move>();
        foreach (var pin in (await census.CountAsync(cids, cancellationToken)).Values)
        {
            if (_phase == Phase.Measuring)
                Measure(pin);
            else if ((_phase == Phase.Regions ? Planner.PlanRegions(pin, view) : Planner.PlanShares(pin, view)) is { } move)
                moves.Add(move);
            else
                NeedsRepetition |= pin is { Pin.LeavingPeers.Count: > 0, Count.HasFault: false };
        }

        NeedsRepetition |= moves.Count > 0;
        if (cids.Count < CopyLimits.MaxCids)
        {
            if (_phase == Phase.Measuring)
                await CreatePlannerAsync(view, cancellationToken);
            _phase = _phase + 1;
            _after = default;
        }

        if (_phase == Phase.Regions && !view.Metrics.HasSharedMachines
            && view.Metrics.CountRegions(Usage.Select(static peer => peer.Peer)) < 2)
        {
            _phase = Phase.Shares;
            _after = default;
        }

        if (_phase == Phase.Shares && Planner.IsBalanced)
            _phase = Phase.Completed;
        return moves;
    }

    private List<Cid> ReadPage()
    {
        var cids = new List<Cid>();
        using var snapshot = consensus.State.CreateSnapshot();
        using var pins = snapshot.List(new PinFilter { After = _after });
        while (cids.Count < CopyLimits.MaxCids && pins.MoveNext())
            cids.Add(_after = pins.Current.Cid);
        return cids;
    }

    private void Measure(PinCensus pin)
    {
        var size = pin.GetSize();
        if (size > 0)
            _sized = (_sized.Bytes + size, _sized.Count + 1);
        else if (pin.Count.Good == 0)
            return;
        foreach (var peer in pin.Pin.IsOnAllPeers ? pin.Copies.Select(static copy => copy.Peer) : pin.Pin.GetStayingPeers())
        {
            var (bytes, unsized) = _allocated.GetValueOrDefault(peer);
            _allocated[peer] = (bytes + size, unsized + (size == 0 ? 1 : 0));
        }
    }

    private async Task CreatePlannerAsync(PlacementView view, CancellationToken cancellationToken)
    {
        var peers = placement.GetLivePeers().Except(view.Draining).Except(view.InMaintenance)
            .Where(peer => !view.IsRemoved(peer) && (_allocated.ContainsKey(peer) || (view.CanReceive(peer) && view.IsReliable(peer))))
            .Order().ToArray();
        var stats = await Task.WhenAll(peers.Select(peer => movePeers.GetRepoStatAsync(peer, cancellationToken)));
        var repositories = peers
            .Zip(stats, static (peer, stat) => (Peer: peer, Max: ToBytes(stat?.StorageMax), Size: ToBytes(stat?.RepoSize)))
            .Where(static repository => repository.Max > 0).ToList();

        // Peers of v1.1.6 report no sizes.
        var meanSize = Math.Max(1, _sized.Count > 0
            ? _sized.Bytes / _sized.Count
            : repositories.Sum(static each => each.Size) / Math.Max(1, _allocated.Values.Sum(static each => each.Unsized)));
        Usage = repositories.ConvertAll(repository =>
        {
            var (bytes, unsized) = _allocated.GetValueOrDefault(repository.Peer);
            return new PeerUsage(repository.Peer, repository.Max, bytes + (unsized * meanSize), repository.Max - repository.Size);
        });
        Planner = new BalancePlanner(Usage, meanSize);

        static long ToBytes(ulong? size) => (long)Math.Min(size ?? 0, 1UL << 54);
    }
}
