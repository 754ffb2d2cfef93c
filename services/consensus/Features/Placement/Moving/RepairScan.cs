using Cluster.Consensus.Census;
using Ipld;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Finds the pins to repair and to drain, the most urgent first. Sorting them would take unbounded memory, so the scan walks the pinset
/// once for each level of urgency that occurs, and only once if nothing is wrong. Not thread-safe.
/// </summary>
/// <remarks>
/// The level of a pin below its minimum is the number of its good copies, and the other pins with a copy follow. Pins without any copy come
/// last, because no peer can supply them, and one careless user can have thousands.
/// </remarks>
internal sealed class RepairScan(ICopyCensus census)
{
    private const int FirstLevel = 1;
    private const int EnoughCopiesLevel = int.MaxValue - 1;
    private const int NoCopyLevel = int.MaxValue;

    /// <summary>The level whose pins the current walk returns.</summary>
    private int _level = FirstLevel;

    /// <summary>The lowest later level that the current walk has come across.</summary>
    private int? _nextLevel;

    /// <summary>The pin after which the current walk continues.</summary>
    private Cid _after;

    public bool IsCompleted { get; private set; }

    /// <summary>The reports of the peers in the last walk.</summary>
    public IReadOnlyList<PeerCensus> Peers { get; private set; } = [];

    /// <summary>Whether a peer lagged in any walk, so that faults of its copies may have been missed.</summary>
    public bool HasGaps { get; private set; }

    /// <summary>Whether a replaced holder is up again and may get its place back. It may not have reported its copy yet.</summary>
    public bool AwaitsReturn { get; private set; }

    /// <summary>Number of pins below their minimum for which no peer has room.</summary>
    public long Unrepairable { get; private set; }

    /// <summary>Returns the level of a pin. A lower one is more urgent.</summary>
    public static int GetLevel(CopyCount count) => count switch
    {
        { Health: PinHealth.Degraded } => Math.Max(FirstLevel, count.Good),
        { Good: 0 } => NoCopyLevel,
        _ => EnoughCopiesLevel,
    };

    /// <summary>Returns the next pins that have a plan; fewer than <paramref name="count"/> at the end.</summary>
    public async Task<List<Cid>> ReadAsync(int count, PlacementView view, CancellationToken cancellationToken)
    {
        var found = new List<Cid>();
        while (!IsCompleted && found.Count < count)
        {
            var query = new CensusQuery { After = _after, Leaving = view.Draining, Filter = SelectCurrentLevel };
            var summary = await census.TakeAsync(query, Visit, cancellationToken);
            Peers = summary.Peers;
            HasGaps |= Peers.Any(static peer => peer.Presence == PeerPresence.Lagging);

            var reachedEndOfPinset = found.Count < count;
            if (reachedEndOfPinset)
                BeginNextWalk();
        }

        return found;

        ValueTask<bool> Visit(PinCensus pin)
        {
            _after = pin.Pin.Cid;
            AwaitsReturn |= pin.Count.AwaitsReplacement && pin.Pin.ReplacedPeers.Any(view.IsEligible);
            AwaitsReturn |= pin.Pin.ReplacedPeers.Any(peer => RegionReturnRule.Awaits(pin.Pin, peer, view));
            if (ReplicaPlanner.Plan(pin, view) is not null)
                found.Add(pin.Pin.Cid);
            else if (view.Repairs && LacksRoom(pin, view))
                Unrepairable++;
            return new(found.Count < count);
        }
    }

    private static bool LacksRoom(PinCensus pin, PlacementView view) =>
        !pin.Pin.IsOnAllPeers && pin.Copies.Count(static copy => !copy.IsFaulty()) < pin.Count.Needed
        && !view.Metrics.Peers.Except(pin.Pin.Allocations ?? []).Any(view.CanReceive);

    private static bool NeedsMove(CopyCount count) => count.Health is PinHealth.Degraded or PinHealth.Unavailable or PinHealth.Unfetched
        || count.HasFault || count.IsOnLeaving || count.LacksAllocations || count.BreaksRule || count.AwaitsReplacement
        || count.MayRegainRegion;

    /// <summary>Returns whether a pin belongs to the current walk, and notes the level of one that belongs to a later walk.</summary>
    private bool SelectCurrentLevel(CopyCount count)
    {
        if (!NeedsMove(count))
            return false;
        var level = GetLevel(count);
        if (level > _level && (_nextLevel is null || level < _nextLevel))
            _nextLevel = level;
        return level == _level;
    }

    private void BeginNextWalk()
    {
        if (_nextLevel is not { } level)
        {
            IsCompleted = true;
            return;
        }

        _level = level;
        _nextLevel = null;
        _after = default;
    }
}
