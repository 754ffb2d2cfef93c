using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Repeats passes while a rebalance is ordered, and ends the order when one finds nothing. Not thread-safe.</summary>
internal sealed class Rebalancer(PlacementContext context)
{
    private static readonly TimeSpan PassDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AutomaticInterval = TimeSpan.FromHours(1);

    /// <summary>Peers whose copies had to be replaced during this rebalance. Further moves to them would fail in turns for ever.</summary>
    private readonly HashSet<PeerId> _failed = [];

    private RebalancePass? _pass;
    private Mark? _order;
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
    /// <param name="mayEnd">Returns whether an order for which nothing is left to do may be removed.</param>
    /// <param name="cancellationToken">Cancels the step.</param>
    public async Task<bool> PlanAsync(PlacementView view, Func<Mark, bool> mayEnd, CancellationToken cancellationToken)
    {
        var order = context.FindMark(MarkType.Rebalance);
        PeerId[] receivers = [.. view.Metrics.Peers.Where(view.CanReceive).Order()];
        if (order != _order || !receivers.SequenceEqual(_receivers))
        {
            Interrupt();
            if (order != _order)
                _failed.Clear();
            (_order, _receivers, _nextPassAt) = (order, receivers, default);
        }

        var now = context.Time.GetUtcNow();
        if ((order is null && !context.Options.AutoRebalance) || Queue.Count > 0 || now < _nextPassAt)
            return false;
        _pass ??= new RebalancePass(context);
        if (!_pass.IsCompleted)
        {
            var usable = view with { IsEligible = peer => view.IsEligible(peer) && !_failed.Contains(peer) };
            Queue.AddRange(await _pass.ReadAsync(usable, cancellationToken));
            return true;
        }

        var ends = !_pass.NeedsRepetition && (order is null || mayEnd(order));
        if (ends && order is not null)
            await context.RemoveMarkAsync(MarkType.Rebalance, default, cancellationToken);
        if (ends)
            _failed.Clear();
        (_pass, _nextPassAt) = (null, now + (ends ? AutomaticInterval : PassDelay));
        return false;
    }
}
