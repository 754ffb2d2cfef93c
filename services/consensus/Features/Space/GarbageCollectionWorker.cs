using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Space;

/// <summary>Watches the space of the local IPFS daemon, and carries out what the <see cref="CollectionPlanner"/> decides.</summary>
public sealed class GarbageCollectionWorker(
    ClusterOptions options,
    SpaceReader reader,
    CollectionTurn turn,
    CollectionRunner runner,
    RoomMaker room,
    TimeProvider timeProvider,
    Random random,
    ILogger logger) : IWorker
{
    /// <summary>A peer that stays short spends at most one part in so many of its time on measuring its removed content.</summary>
    private const int MeasuringRestFactor = 5;

    /// <summary>Fast uploads can use up this much room between two regular checks.</summary>
    private const long TightRoom = 1 << 30;

    private static readonly TimeSpan MinCheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ShortCheckInterval = TimeSpan.FromSeconds(3);

    /// <summary>Another peer can keep the turn for days. A full peer takes no uploads anyway, so its waiting would help nobody.</summary>
    private static readonly TimeSpan MaxWaitWhenFull = TimeSpan.FromMinutes(1);

    private readonly CollectionPlanner _planner = new(options.GcInterval);
    private readonly long _created = timeProvider.GetTimestamp();
    private TimeSpan _nextMeasuring;
    private TimeSpan? _fullSince;
    private ulong _sequence;
    private bool _hasResumed;
    private bool _hasObstacle;

    /// <inheritdoc/>
    public string Name => "garbage-collection";

    private TimeSpan Now => timeProvider.GetElapsedTime(_created);

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (!_hasResumed)
            _planner.Resume(await room.GetTimeSinceCollectionAsync(cancellationToken), Now);
        _hasResumed = true;
        _sequence = reader.Sequence;
        var space = await reader.ReadAsync(cancellationToken);

        // No collection helps such a peer, and it must not give up removed content for room that it cannot use.
        if (space.CannotStore)
            return Pace.After(CheckInterval);
        if (!_planner.NeedsCollection(space, Now))
            await NoteObstacleAsync(string.Empty, cancellationToken);
        var isDue = _planner.IsCollectionDue(space, Now) && (space.IsShort || !await room.IsRestingAsync(cancellationToken))
            && !await MustWaitForTrackerAsync(cancellationToken);
        _fullSince = isDue && space is { IsShort: true } and ({ Room: 0 } or { HasWaitingUploads: true }) ? _fullSince ?? Now : null;

        // The random pause separates peers that have claimed the turn at the same moment.
        if (isDue && !await TryTakeTurnAsync(async () => space = await CollectAsync(space, cancellationToken), cancellationToken))
            return Pace.After(GetInterval(space) * (0.5 + random.NextDouble()));

        var isMeasuringDue = isDue || space.HasWaitingUploads || Now >= _nextMeasuring;
        if (!_planner.AwaitsCompaction(space, Now) && isMeasuringDue && _planner.MayEndGrace(space, hasJustCollected: isDue))
            await EndGraceAsync(space, cancellationToken);

        // Purged content is neither garbage nor in its grace while its check runs, which takes seconds if a member is down.
        if (_planner.AreUploadsStuck(space) && !await room.HasQueuedUnpinsAsync(cancellationToken))
            await room.RejectWaitingUploadsAsync(cancellationToken);
        await room.RetryPinsThatFitAsync(space, cancellationToken);
        return space is { Max: > 0, Room: < TightRoom }
            ? Pace.IdleFor(GetInterval(space)).NotBefore(MinCheckInterval)
            : Pace.After(GetInterval(space));
    }

    /// <inheritdoc/>
    public Task WaitAsync(CancellationToken cancellationToken) => reader.WaitForChangeAsync(_sequence, cancellationToken);

    private static TimeSpan GetInterval(RepoSpace space) => space.IsShort ? ShortCheckInterval : CheckInterval;

    private Task<bool> TryTakeTurnAsync(Func<Task> collect, CancellationToken cancellationToken) => turn.TryRunAsync(
        () =>
        {
            _fullSince = null;
            return collect();
        },
        isUrgent: Now - _fullSince >= MaxWaitWhenFull,
        cancellationToken);

    private async Task<bool> MustWaitForTrackerAsync(CancellationToken cancellationToken)
    {
        if (!await room.HasOldBlocksAsync(cancellationToken))
            return _planner.ExpectsUnpins(Now) && await room.HasQueuedUnpinsAsync(cancellationToken);

        // The tracker would refuse the collection.
        _planner.OnForbidden();
        return true;
    }

    private async Task NoteObstacleAsync(string obstacle, CancellationToken cancellationToken)
    {
        if (_hasObstacle || obstacle.Length > 0)
            await room.NoteObstacleAsync(obstacle, cancellationToken);
        _hasObstacle = obstacle.Length > 0;
    }

    /// <returns>The space after the collection.</returns>
    private async Task<RepoSpace> CollectAsync(RepoSpace before, CancellationToken cancellationToken)
    {
        var result = await RunAsync(before, cancellationToken);

        // With enough room, a collection that waits for an upload is no problem.
        var isHarmless = result.Outcome == CollectionOutcome.PutOff && !before.IsShort;
        await NoteObstacleAsync(isHarmless ? string.Empty : result.Obstacle, cancellationToken);
        switch (result.Outcome)
        {
            case CollectionOutcome.Collected:
                var after = await reader.ReadAsync(cancellationToken);
                _planner.OnCollected(before, after, result.Duration, Now);
                SpaceLog.Collected(logger, Math.Max(0, before.Size - after.Size), result.Duration.TotalSeconds);
                return after;
            case CollectionOutcome.Healed:
                _planner.OnHealed(result.Duration, Now);
                return before;
            case CollectionOutcome.PutOff:
                _planner.OnPutOff(result.Duration, Now);
                throw new ClusterException(ClusterErrorKind.Unavailable, "garbage collection is put off until a long upload has ended");
            default:
                _planner.OnFailed(result.Duration, Now);
                throw new ClusterException(ClusterErrorKind.Internal, $"could not collect garbage: {result.Obstacle}");
        }
    }

    private async Task<CollectionResult> RunAsync(RepoSpace space, CancellationToken cancellationToken)
    {
        try
        {
            return await runner.RunAsync(space, cancellationToken);
        }
        catch
        {
            _planner.OnFailed(TimeSpan.Zero, Now);
            throw;
        }
    }

    private async Task EndGraceAsync(RepoSpace space, CancellationToken cancellationToken)
    {
        var began = Now;
        var removedBytes = await room.MeasureRemovedAsync(space, cancellationToken);
        _nextMeasuring = Now + ((Now - began) * MeasuringRestFactor);
        if (_planner.PlanGraceRound(space, removedBytes) is > 0 and var bytes)
        {
            var neededBytes = GraceRule.GetBytesToFree(space, removedBytes);
            var ended = await room.EndGraceAsync(space, bytes, neededBytes, reader.HasUsers, cancellationToken);
            _planner.OnGraceEnded(space, ended.Count, ended.Bytes, Now);
        }
    }
}
