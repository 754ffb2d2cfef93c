namespace Cluster.Consensus.Space;

/// <summary>
/// Decides when a peer collects garbage, and when it gives up content that it keeps for <c>replicas.unpin_grace</c>. A collection walks all
/// pins and stops adds on the peer meanwhile, so it needs a reason. A grace ends early only if collecting garbage has not made enough room.
/// All times are measured from the start of the service. Not thread-safe.
/// </summary>
/// <param name="interval">The setting <c>replicas.gc_interval</c>.</param>
public sealed class CollectionPlanner(TimeSpan interval)
{
    /// <summary>A peer that stays nearly full and gains little spends at most one part in so many of its time on collections.</summary>
    private const int FutileRestFactor = 20;

    private const int MaxDoublings = 10;

    private static readonly TimeSpan MinRest = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MinRestAfterFailure = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan TimePerUnpin = TimeSpan.FromMilliseconds(10);

    private RepoSpace? _afterLast;
    private TimeSpan _lastEnd;
    private TimeSpan _lastDuration;
    private TimeSpan _restUntil;
    private bool _awaitsCollection = true;
    private int _graceRounds;

    /// <summary>Returns whether to collect now.</summary>
    public bool IsCollectionDue(RepoSpace space, TimeSpan now)
    {
        if (now < _restUntil)
            return false;
        var intervalHasPassed = now - _lastEnd >= interval;
        return space.IsShort
            ? intervalHasPassed || _awaitsCollection || MayHaveGarbage(space)
            : intervalHasPassed && space.Unpins != _afterLast?.Unpins;
    }

    /// <summary>Records a completed collection.</summary>
    public void OnCollected(RepoSpace before, RepoSpace after, TimeSpan duration, TimeSpan now)
    {
        // What was unpinned while the collection ran may still be there.
        _afterLast = after with { Unpins = before.Unpins };
        (_lastEnd, _lastDuration, _awaitsCollection) = (now, duration, false);
        _graceRounds = after.IsShort ? _graceRounds : 0;

        // Even a useful collection is followed by a rest of its own length, in which adds go on and other peers get their turn.
        var rest = before.Size - after.Size >= after.MinGain ? duration : duration * FutileRestFactor;
        _restUntil = now + Max(MinRest, rest < interval ? rest : interval);
    }

    /// <summary>Records a collection that has failed or could not begin. No grace ends before one has succeeded.</summary>
    public void OnFailed(TimeSpan duration, TimeSpan now) =>
        (_restUntil, _awaitsCollection) = (now + Max(MinRestAfterFailure, duration * FutileRestFactor), true);

    /// <summary>Returns how many bytes of removed content should lose their grace now.</summary>
    /// <param name="space">The current space.</param>
    /// <param name="hasJustCollected">Whether a collection has just ended. On a busy peer there is always some new garbage.</param>
    public long GetGraceBytes(RepoSpace space, bool hasJustCollected)
    {
        if (_awaitsCollection || (!hasJustCollected && MayHaveGarbage(space)))
            return 0;

        // Versions of a file share most blocks, so their sizes overstate the gain. Each round that leaves space short asks for twice as
        // much.
        return long.CreateSaturating((Int128)space.Excess << Math.Min(_graceRounds, MaxDoublings));
    }

    /// <summary>Records that the grace of some items has ended.</summary>
    public void OnGraceEnded(RepoSpace space, long items, long bytes, TimeSpan now)
    {
        if (items == 0)
            return;
        _awaitsCollection = true;
        if (bytes < space.MinGain)
            return;
        _graceRounds++;

        // The next collection is worth its cost as soon as the tracker has removed the pins.
        _restUntil = Max(_lastEnd + _lastDuration, now + MinRest + (TimePerUnpin * items));
    }

    private static TimeSpan Max(TimeSpan first, TimeSpan second) => first > second ? first : second;

    /// <summary>Unpins leave garbage. So do failed adds and fetches, and reads through a gateway, which show only as growth.</summary>
    private bool MayHaveGarbage(RepoSpace space) => _afterLast is not { } last
        || space.Unpins != last.Unpins
        || space.Size - last.Size >= space.MinGain
        || (space.Room == 0 && last.Room > 0);
}
