using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Repeats passes while a rebalance is in force, and ends the job when one finds nothing. Not thread-safe.</summary>
public sealed class Rebalancer(
    IConsensus consensus, ICopyCensus census, PlacementReader placement, ClusterJobWriter jobWriter, IMovePeers movePeers,
    ClusterOptions options, TimeProvider timeProvider)
{
    private static readonly TimeSpan PassDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AutomaticInterval = TimeSpan.FromHours(1);

    /// <summary>Peers whose copies had to be replaced during this rebalance. Further moves to them would fail in endless turns.</summary>
    private readonly HashSet<PeerId> _failed = [];

    private RebalancePass? _pass;
    private ClusterJob? _job;
    private PeerId[] _receivers = [];
    private DateTimeOffset _nextPassAt;

    /// <summary>The planned moves that have not started yet.</summary>
    public List<Move> Queue { get; } = [];

    /// <summary>Notes the holders that a repair replaces.</summary>
    public void OnRepaired(Move move) => _failed.UnionWith(move.Replaced);

    /// <summary>Drops the plan, whose sums no longer hold.</summary>
    public void Interrupt()
    {
        _pass = null;
        Queue.Clear();
    }

    /// <summary>Fills an empty queue from the next page; returns whether a page was read.</summary>
    /// <param name="view">The present view.</param>
    /// <param name="mayEnd">Returns whether a job for which nothing is left to do may be removed.</param>
    /// <param name="cancellationToken">Cancels the step.</param>
    public async Task<bool> PlanAsync(PlacementView view, Func<ClusterJob, bool> mayEnd, CancellationToken cancellationToken)
    {
        var job = placement.FindJob(ClusterJobType.Rebalance);
        PeerId[] receivers = [.. view.Metrics.Peers.Where(view.CanReceive).Order()];
        if (job != _job || !receivers.SequenceEqual(_receivers))
        {
            Interrupt();
            if (job != _job)
                _failed.Clear();
            (_job, _receivers, _nextPassAt) = (job, receivers, default);
        }

        var now = timeProvider.GetUtcNow();
        if ((job is null && !options.AutoRebalance) || Queue.Count > 0 || now < _nextPassAt)
            return false;
        _pass ??= new RebalancePass(consensus, census, placement, movePeers);
        if (!_pass.IsCompleted)
        {
            var usable = view with { IsEligible = peer => view.IsEligible(peer) && !_failed.Contains(peer) };
            Queue.AddRange(await _pass.ReadAsync(usable, cancellationToken));
            return true;
        }

        var ends = !_pass.NeedsRepetition && (job is null || mayEnd(job));
        if (ends && job is not null)
            await jobWriter.RemoveAsync(ClusterJobType.Rebalance, default, cancellationToken);
        if (ends)
            _failed.Clear();
        (_pass, _nextPassAt) = (null, now + (ends ? AutomaticInterval : PassDelay));
        return false;
    }
}
