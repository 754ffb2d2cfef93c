using Retries;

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

    /// <summary>The longest time for which a collection waits until the tracker has unpinned the content whose grace has ended.</summary>
    private static readonly TimeSpan UnpinTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The time after which a deletion that has not shrunk a database is taken to have freed nothing.</summary>
    private static readonly TimeSpan CompactionTimeout = TimeSpan.FromHours(1);

    private (long ExpectedSize, TimeSpan Until)? _compaction;
    private RepoSpace? _afterLast;
    private TimeSpan _lastEnd;
    private TimeSpan _restUntil;

    /// <summary>The end of the part of the rest that even a waiting upload does not cut short.</summary>
    private TimeSpan _minRestUntil;

    /// <summary>The end of the rest if something is unpinned meanwhile.</summary>
    private TimeSpan _restAfterUnpinsUntil;

    /// <summary>The number of collections in a row that have followed unpins, and have gained little nevertheless.</summary>
    private int _futileUnpins;

    private TimeSpan _unpinsDueUntil;
    private bool _awaitsCollection = true;
    private bool _hasFailed;
    private int _graceRounds;

    /// <summary>Lets the interval go on from where the last run of the peer has left it.</summary>
    public void Resume(TimeSpan sinceCollection, TimeSpan now) => _lastEnd = now - sinceCollection;

    /// <summary>Returns whether there is a reason to collect, now or after the rest.</summary>
    public bool NeedsCollection(RepoSpace space, TimeSpan now)
    {
        var intervalHasPassed = now - _lastEnd >= interval;
        return space.IsShort
            ? intervalHasPassed || _awaitsCollection || MayHaveGarbage(space)
            : intervalHasPassed && space.Unpins != _afterLast?.Unpins;
    }

    /// <summary>Returns whether to collect now.</summary>
    public bool IsCollectionDue(RepoSpace space, TimeSpan now) => NeedsCollection(space, now)
        && (now >= (space.HasWaitingUploads ? _minRestUntil : _restUntil) || (HasNewUnpins(space) && now >= _restAfterUnpinsUntil));

    /// <summary>Returns whether graces have just ended, so that a collection is in vain until the tracker has unpinned.</summary>
    public bool ExpectsUnpins(TimeSpan now) => now < _unpinsDueUntil;

    /// <summary>Records a completed collection.</summary>
    public void OnCollected(RepoSpace before, RepoSpace after, TimeSpan duration, TimeSpan now)
    {
        var wasUseful = before.Size - after.Size >= after.MinGain;
        _futileUnpins = !wasUseful && HasNewUnpins(before) ? Math.Min(_futileUnpins + 1, MaxDoublings) : 0;

        // What was unpinned while the collection ran may still be there.
        _afterLast = after with { Unpins = before.Unpins, HasDoubtfulFetch = before.HasDoubtfulFetch || after.HasDoubtfulFetch };
        (_lastEnd, _unpinsDueUntil, _awaitsCollection, _hasFailed) = (now, now, false, false);
        _graceRounds = after.IsShort ? _graceRounds : 0;

        // Even a useful collection is followed by a rest of its own length, in which adds go on and other peers get their turn.
        _minRestUntil = now + LimitRest(duration);

        // A futile collection says nothing about later unpins, unless the earlier ones have freed as little.
        _restAfterUnpinsUntil = now + LimitRest(new Backoff(duration, duration * FutileRestFactor).After(_futileUnpins));

        // The blocks of a paused upload are pinned. If it is rejected now, the peer stays full until the next collection.
        _restUntil = now + LimitRest(wasUseful || after.HasWaitingUploads ? duration : duration * FutileRestFactor);
    }

    /// <summary>Records a collection that has failed. No grace ends before one has succeeded.</summary>
    public void OnFailed(TimeSpan duration, TimeSpan now)
    {
        (_awaitsCollection, _hasFailed) = (true, true);
        _restUntil = _minRestUntil = _restAfterUnpinsUntil = now + Max(MinRestAfterFailure, LimitRest(duration * FutileRestFactor));
    }

    /// <summary>Records a collection that could not begin because of an upload. If that upload comes to wait, it is no obstacle.</summary>
    public void OnPutOff(TimeSpan duration, TimeSpan now)
    {
        (_awaitsCollection, _minRestUntil) = (true, now);
        _restUntil = _restAfterUnpinsUntil = now + Max(MinRestAfterFailure, LimitRest(duration * FutileRestFactor));
    }

    /// <summary>Records that no collection may run at present. No grace ends meanwhile, and uploads do not wait for room.</summary>
    public void OnForbidden() => (_awaitsCollection, _hasFailed) = (true, true);

    /// <summary>Records a collection that has failed on blocks which have been replaced since.</summary>
    public void OnHealed(TimeSpan duration, TimeSpan now)
    {
        (_awaitsCollection, _hasFailed) = (true, false);
        _restUntil = _minRestUntil = _restAfterUnpinsUntil = now + LimitRest(duration);
    }

    /// <summary>Returns whether space is still short after a collection, so that only removed content can make room.</summary>
    /// <param name="space">The current space.</param>
    /// <param name="hasJustCollected">Whether a collection has just ended. On a busy peer there is always some new garbage.</param>
    public bool MayEndGrace(RepoSpace space, bool hasJustCollected) =>
        space.IsShort && !_awaitsCollection && (hasJustCollected || !MayHaveGarbage(space))
        && !space.HasDoubtfulFetch && _afterLast is not { HasDoubtfulFetch: true };

    /// <summary>Notes the current size, and returns whether the content that was given up last has yet to leave a database.</summary>
    public bool AwaitsCompaction(RepoSpace space, TimeSpan now)
    {
        if (_compaction is var (expectedSize, until) && (space.Size <= expectedSize || now >= until))
            _compaction = null;
        return _compaction is not null;
    }

    /// <summary>Returns how many bytes of removed content lose their grace in this round.</summary>
    /// <param name="space">The current space.</param>
    /// <param name="removedBytes">The size of the content that is in its grace.</param>
    public long PlanGraceRound(RepoSpace space, long removedBytes)
    {
        var bytes = GraceRule.GetBytesToFree(space, removedBytes);
        _graceRounds = bytes > 0 ? _graceRounds : 0;

        // Versions of a file share most blocks, so their sizes overstate the gain. Each round that misses its goal asks for twice as much.
        return long.CreateSaturating((Int128)bytes << Math.Min(_graceRounds, MaxDoublings));
    }

    /// <summary>Records that the grace of some items has ended.</summary>
    public void OnGraceEnded(RepoSpace space, long items, long bytes, TimeSpan now)
    {
        if (items == 0)
            return;
        (_awaitsCollection, _unpinsDueUntil) = (true, now + UnpinTimeout);

        // Pins share blocks, so half of their size is enough to show that the compaction has happened.
        _compaction = space.NeedsCompaction ? (space.Size - (bytes / 2), now + CompactionTimeout) : null;
        if (bytes < space.MinGain)
        {
            // These unpins are known to free little, so they do not shorten the rest.
            _restAfterUnpinsUntil = Max(_restAfterUnpinsUntil, _restUntil);
            return;
        }

        // A database that has not shrunk may just be late, which is no reason to give up more at once.
        _graceRounds += space.NeedsCompaction ? 0 : 1;

        // The next collection is worth its cost.
        _restUntil = _minRestUntil;
    }

    /// <summary>Returns whether uploads wait in vain: collections fail, or neither garbage nor removed content is left to free.</summary>
    public bool AreUploadsStuck(RepoSpace space) =>
        space is { HasWaitingUploads: true, Room: 0, HasDoubtfulFetch: false }
        && (_hasFailed || !(_awaitsCollection || MayHaveGarbage(space)));

    private static TimeSpan Max(TimeSpan first, TimeSpan second) => first > second ? first : second;

    private bool HasNewUnpins(RepoSpace space) => _afterLast is { } last && space.Unpins != last.Unpins;

    private TimeSpan LimitRest(TimeSpan rest) => Max(MinRest, rest < interval ? rest : interval);

    /// <summary>Unpins leave garbage. So do failed adds and fetches, and reads through a gateway, which show only as growth.</summary>
    private bool MayHaveGarbage(RepoSpace space) => _afterLast is not { } last
        || space.Unpins != last.Unpins
        || (last.HasDoubtfulFetch && !space.HasDoubtfulFetch)
        || space.Size - last.Size >= space.MinGain
        || (space.Room == 0 && last.Room > 0);
}
