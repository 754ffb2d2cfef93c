using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Starts moves as their receivers have slots: repairs first, then drains, then a rebalance. Its queue is only a cache of the jobs, the
/// records and the census, so any peer can take over at any time. Not thread-safe, except for <see cref="GetPending"/>.
/// </summary>
public sealed class MoveStarter(
    IConsensus consensus, MetricCache metrics, ICopyCensus census, PlacementReader placement, ClusterJobWriter jobWriter,
    MoveCommitter committer, Rebalancer rebalancer, ClusterOptions options, TimeProvider timeProvider, ILogger logger,
    MoveCoordinator coordinator, FaultClock faults, SampleMisses misses, Witnesses witnesses)
{
    /// <summary>Time for the metrics of the other peers to arrive after a start. Without them every holder would look dead.</summary>
    public static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(30);

    private const int MaxQueued = 1024;

    /// <summary>Twice the pins that a receiver fetches at a time by default.</summary>
    private const int MinMovesForReserve = 20;

    private static readonly TimeSpan MinScanInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxJobScanInterval = TimeSpan.FromSeconds(10);

    private readonly MoveWindow _window = new(options.ConcurrentMoves, placement.GetRoom, timeProvider);
    private readonly List<Move> _queue = [];

    /// <summary>The receivers of repairs. A record does not name one that was cancelled, or whose write lost to a concurrent one.</summary>
    private readonly ExpiringCache<(Cid, PeerId), bool> _received = new(TimeSpan.FromDays(1), timeProvider, capacity: 32_768);

    private volatile Dictionary<MoveReason, int> _pending = [];
    private HashSet<PeerId> _ipfsDown = [];
    private RepairScan? _scan;
    private Situation? _scanned;
    private bool _hasWavered;
    private long _scannedAt;
    private long _changedAt;
    private long _unrepairable;
    private (DateTimeOffset Date, TimeSpan Monotonic)? _startedAt;

    /// <summary>Whether transfers are in progress, whose end should be noticed soon.</summary>
    public bool IsTransferring => _scan is not null && _window.Moves.Any();

    /// <summary>Whether so many moves have started that receivers have more than they fetch at a time.</summary>
    public bool HasReserve => _window.Moves.Count() >= MinMovesForReserve;

    private bool IsStarting => timeProvider.GetElapsedTime(0) - _startedAt?.Monotonic < StartDelay;

    /// <summary>Returns the number of moves that are queued or being fetched.</summary>
    public int GetPending(MoveReason reason) => _pending.GetValueOrDefault(reason);

    /// <summary>Does the work that is possible now, up to one commit; returns whether it got further.</summary>
    public async Task<bool> StepAsync(CancellationToken cancellationToken)
    {
        _startedAt ??= (timeProvider.GetUtcNow(), timeProvider.GetElapsedTime(0));
        var keepsPlans = false;
        try
        {
            // This is also what keeps the known members up to date on every peer.
            var standing = await placement.GetStandingAsync(cancellationToken);
            if (Observe(standing) is not { } situation || !await coordinator.IsLocalAsync(IsIdle(situation), cancellationToken))
                return false;
            situation = await SpareReachedAsync(situation, precedesWrite: false, cancellationToken);
            var progressed = await AdvanceAsync(situation, cancellationToken);
            _pending = _queue.Concat(rebalancer.Queue).Concat(_window.Moves).CountBy(static move => move.Reason).ToDictionary();
            keepsPlans = true;
            return progressed;
        }
        finally
        {
            if (!keepsPlans && _scan is not null)
            {
                _scan = null;
                _pending = [];
                _ipfsDown = [];
                _queue.Clear();
                rebalancer.Interrupt();
            }
        }
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private static List<Move> Plan(IEnumerable<PinCensus> pins, PlacementView view) =>
    [
        .. pins.OrderBy(static pin => RepairScan.GetLevel(pin.Count)).Select(pin => ReplicaPlanner.Plan(pin, view)).OfType<Move>(),
    ];

    /// <summary>A peer that has just started may have asked others before they were ready.</summary>
    private bool IsIdle(Situation situation) => situation is { Jobs: [], Lost: [] } && !IsStarting && _queue.Count == 0
        && rebalancer.Queue.Count == 0 && !_window.Moves.Any() && !situation.HasMoves;

    private bool HasReceived(Cid cid, PeerId peer) => _received.TryGet((cid, peer), out _);

    /// <summary>Times the faults of peers. Returns null if no allocation may change now.</summary>
    private Situation? Observe(Standing standing)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        using var moving = snapshot.Moving();
        var now = timeProvider.GetUtcNow();
        var hasMoves = moving.MoveNext();
        ClusterJob[] jobs = [.. consensus.State.Jobs.All.Where(job => job.IsActive(now))];
        if (options is { DisableRepinning: true, AutoRebalance: false } && jobs.Length == 0 && !hasMoves)
        {
            faults.Observe([], []);
            return null;
        }

        var holders = snapshot.GetAllocatedPeers();
        var live = placement.GetLivePeers();
        var missing = holders.Except(live).ToList();

        // A follower that has failed a sample is replaced like a holder whose IPFS daemon is dead.
        var ipfsDown = holders.Intersect(live)
            .Where(peer => !metrics.IsServing(peer) || _ipfsDown.Contains(peer) || misses.IsFailing(peer));
        faults.Observe(missing, ipfsDown, hasMajority: standing == Standing.Majority);

        // A write would wait for the end of the partition, and then replace holders that were well all the time.
        if (consensus.LacksLeader)
            return null;
        var present = placement.CreateView() with { Standing = standing, HasReceived = HasReceived };
        PeerId[] lost = [.. holders.Where(peer => faults.IsOverdue(peer) || present.IsRemoved(peer))];
        if (IsStarting && missing.Except(lost).Any())
            return null;
        var view = present with { IsEligible = peer => present.IsEligible(peer) && !lost.Contains(peer) };
        if (!jobs.Any(static job => job.Type == ClusterJobType.Repair))
            view = view with { IsOverdue = faults.IsOverdue };
        PeerId[] receivers = [.. view.Metrics.Peers.Where(view.CanReceive).Order()];
        return new(view, jobs, lost, receivers, [.. live.Where(view.IsEligible).Order()], holders.Any(view.Draining.Contains))
        {
            HasMoves = hasMoves,
            Missing = [.. missing.Where(peer => !present.IsRemoved(peer))],
        };
    }

    /// <summary>Returns a situation in which no holder is lost that other peers still reach.</summary>
    private async Task<Situation> SpareReachedAsync(Situation situation, bool precedesWrite, CancellationToken cancellationToken)
    {
        var view = situation.View;
        var reached = await witnesses.FindReachedAsync(situation.Missing, view, precedesWrite, cancellationToken);
        return situation with
        {
            Lost = [.. situation.Lost.Except(reached)],
            View = view with { IsOverdue = (cid, copy) => !reached.Contains(copy.Peer) && view.IsOverdue(cid, copy) },
        };
    }

    /// <summary>Returns the view for a write. A census waits long for a silent peer, whose pings may have returned since.</summary>
    private async Task<PlacementView?> ObserveAgainAsync(CancellationToken cancellationToken)
    {
        if (Observe(await placement.GetStandingAsync(cancellationToken)) is not { } situation)
            return null;
        situation = await SpareReachedAsync(situation, precedesWrite: true, cancellationToken);

        // The plans that this view drops are needed again if the next step finds the situation of the scan.
        _hasWavered |= !situation.IsLike(_scanned!);
        return situation.View;
    }

    private async Task<bool> AdvanceAsync(Situation situation, CancellationToken cancellationToken)
    {
        var view = situation.View;
        await ScanAsync(situation, cancellationToken);
        var freed = _window.Update(await census.CountAsync(_window.Moves.Select(static move => move.Cid), cancellationToken));
        if (_queue.Count > 0 || !_scan!.IsCompleted)
            return await StartQueuedAsync(cancellationToken) || freed;

        if (placement.FindJob(ClusterJobType.Repair) is { } job && situation.Jobs.Contains(job) && MayEnd(job) && !NeedsRescan(job))
            await jobWriter.RemoveAsync(ClusterJobType.Repair, default, cancellationToken);
        if (view.Standing != Standing.Majority || _window.Moves.Any(static move => move.Reason != MoveReason.Rebalance))
            return freed;
        var planned = await rebalancer.PlanAsync(view, MayEnd, cancellationToken);
        var fitting = _window.SelectFitting(rebalancer.Queue);
        rebalancer.Queue.RemoveAll(fitting.Contains);
        (await committer.StartAsync(fitting, cancellationToken)).ForEach(_window.Add);
        return freed || planned || fitting.Count > 0;
    }

    /// <summary>Keeps the queue filled. The scan starts again when more urgent pins may have appeared.</summary>
    private async Task ScanAsync(Situation situation, CancellationToken cancellationToken)
    {
        var regular = Min(options.StateSyncInterval, options.RepairDelay);

        // A peer that had not heard of the drain yet may have allocated more.
        var isOpen = situation.IsDraining || situation.Jobs.Any(NeedsRescan);
        var interval = isOpen && _queue.Count == 0 ? Min(regular, MaxJobScanInterval) : regular;
        var hasChanged = _scan is null || _hasWavered || !situation.IsLike(_scanned!);
        _hasWavered = false;
        if (hasChanged)
            _changedAt = timeProvider.GetTimestamp();

        // A holder that is back reports its copies when it has caught up, usually within seconds. One with an empty disk never does.
        if (_scan is { AwaitsReturn: true } && _queue.Count == 0)
            interval = Min(interval, timeProvider.GetElapsedTime(_changedAt) / 4);
        var elapsed = timeProvider.GetElapsedTime(_scannedAt);
        if (hasChanged || (elapsed >= interval && elapsed >= MinScanInterval))
        {
            _scan = new RepairScan(census);
            _scanned = situation;
            _scannedAt = timeProvider.GetTimestamp();
            _queue.Clear();
            faults.ForgetCopies((regular + MinScanInterval) * 4);
        }

        if (_scan!.IsCompleted || _queue.Count > MaxQueued / 2)
            return;
        var began = timeProvider.GetTimestamp();
        var cids = await _scan.ReadAsync(MaxQueued - _queue.Count, situation.View, cancellationToken);

        // The pings of older versions do not tell of a dead IPFS daemon.
        var down = _scan.Peers.Where(static peer => peer.Presence == PeerPresence.IpfsDown).Select(static peer => peer.Peer);
        _ipfsDown = [.. down.Where(metrics.IsServing)];
        var pins = await census.CountAsync(cids.Except(_queue.Select(static move => move.Cid)), cancellationToken);
        _queue.AddRange(Plan(pins.Values, situation.View));

        // The interval lies between scans, however long they take.
        _scannedAt += timeProvider.GetTimestamp() - began;
        if (_scan.IsCompleted && _scan.Unrepairable != _unrepairable && (_unrepairable = _scan.Unrepairable) > 0)
            PlacementLog.NoRoom(logger, _unrepairable);
    }

    private async Task<bool> StartQueuedAsync(CancellationToken cancellationToken)
    {
        // A plan may have waited long, and the copy that it relied on may be gone.
        var due = _window.SelectFitting(_queue).Take(CopyLimits.MaxCids).Select(static move => move.Cid).ToHashSet();
        var pins = await census.CountAsync(due, cancellationToken);
        if (due.Count == 0 || await ObserveAgainAsync(cancellationToken) is not { } view)
            return false;
        var moves = Plan(pins.Values, view);
        var fitting = _window.SelectFitting(moves);
        foreach (var move in await committer.StartAsync(fitting, cancellationToken))
        {
            _window.Add(move);
            rebalancer.Interrupt();
            if (move.Reason != MoveReason.Repair)
                continue;
            rebalancer.OnRepaired(move);
            foreach (var receiver in move.Receivers)
                _received.Set((move.Cid, receiver), true, timeProvider.GetTimestamp());
        }

        var waiting = moves.Except<Move>(fitting, ReferenceEqualityComparer.Instance).ToDictionary(static move => move.Cid);
        _queue.RemoveAll(move => due.Contains(move.Cid) && !waiting.ContainsKey(move.Cid));
        for (var i = 0; i < _queue.Count; i++)
            _queue[i] = waiting.GetValueOrDefault(_queue[i].Cid, _queue[i]);
        return true;
    }

    /// <summary>Keeps a job from before the start until the peers that could take its moves are known.</summary>
    private bool MayEnd(ClusterJob job) => !IsStarting || job.Since >= _startedAt?.Date;

    /// <summary>Keeps a repair job while a peer lags, but only for a time: it replaces faulty holders without delay.</summary>
    private bool NeedsRescan(ClusterJob job) => job.Type == ClusterJobType.Repair
        && _scan is { HasGaps: true } && timeProvider.GetUtcNow() - job.Since < options.RepairDelay;

    private sealed record Situation(
        PlacementView View, ClusterJob[] Jobs, PeerId[] Lost, PeerId[] Receivers, PeerId[] Eligible, bool IsDraining)
    {
        public bool HasMoves { get; init; }

        /// <summary>The holders that are members and have no valid ping.</summary>
        public PeerId[] Missing { get; init; } = [];

        public bool IsLike(Situation other) => View.Standing == other.View.Standing && Eligible.SequenceEqual(other.Eligible)
            && Jobs.SequenceEqual(other.Jobs) && Lost.SequenceEqual(other.Lost) && Receivers.SequenceEqual(other.Receivers);
    }
}
