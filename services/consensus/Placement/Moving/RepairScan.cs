using Cluster.Consensus.Census;
using Ipld;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Finds the pins to repair and to drain, those with the fewest good copies first. It walks the pinset once for each number of copies that
/// occurs among them, and so only once if nothing is wrong. Not thread-safe.
/// </summary>
internal sealed class RepairScan(ICopyCensus census)
{
    private int _copies;
    private int? _nextCopies;
    private Cid _after;

    public bool IsCompleted { get; private set; }

    /// <summary>The reports of the peers in the last walk.</summary>
    public IReadOnlyList<PeerCensus> Peers { get; private set; } = [];

    /// <summary>Whether a peer lagged in any walk, so that faults of its copies may have been missed.</summary>
    public bool HasGaps { get; private set; }

    /// <summary>Number of pins below their minimum for which no peer has room.</summary>
    public long Unrepairable { get; private set; }

    /// <summary>Returns the next pins that have a plan; fewer than <paramref name="count"/> at the end.</summary>
    public async Task<List<Cid>> ReadAsync(int count, PlacementView view, CancellationToken cancellationToken)
    {
        var found = new List<Cid>();
        while (!IsCompleted && found.Count < count)
        {
            var query = new CensusQuery { After = _after, Leaving = view.Draining, Filter = IsDue };
            Peers = (await census.TakeAsync(query, Visit, cancellationToken)).Peers;
            HasGaps |= Peers.Any(static peer => peer.Presence == PeerPresence.Lagging);
            if (found.Count < count)
                (IsCompleted, _copies, _nextCopies, _after) = (_nextCopies is null, _nextCopies ?? 0, null, default);
        }

        return found;

        ValueTask<bool> Visit(PinCensus pin)
        {
            _after = pin.Pin.Cid;
            if (ReplicaPlanner.Plan(pin, view) is not null)
                found.Add(_after);
            else if (view.Repairs && LacksRoom(pin, view))
                Unrepairable++;
            return new(found.Count < count);
        }
    }

    private static bool LacksRoom(PinCensus pin, PlacementView view) =>
        !pin.Pin.IsOnAllPeers && pin.Copies.Count(static copy => !copy.IsFaulty()) < pin.Count.Needed
        && !view.Metrics.Peers.Except(pin.Pin.Allocations ?? []).Any(view.CanReceive);

    private bool IsDue(CopyCount count)
    {
        var isShort = count.Health is PinHealth.Degraded or PinHealth.Unavailable;
        if (!isShort && !count.HasFault && !count.IsOnLeaving)
            return false;
        var copies = isShort ? count.Good : int.MaxValue;
        if (copies > _copies)
            _nextCopies = Math.Min(copies, _nextCopies ?? copies);
        return copies == _copies;
    }
}
