using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Space;

/// <summary>Watches the space of the local IPFS daemon, and carries out what the <see cref="CollectionPlanner"/> decides.</summary>
public sealed class GarbageCollectionWorker(
    ClusterOptions options,
    SpaceReader reader,
    CollectionTurn turn,
    CollectionRunner runner,
    RoomMaker room,
    CollectionStatus status,
    TimeProvider timeProvider,
    Random random,
    ILogger logger) : IWorker
{
    /// <summary>A peer that stays short spends at most one part in so many of its time on measuring its removed content.</summary>
    private const int MeasuringRestFactor = 5;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ShortCheckInterval = TimeSpan.FromSeconds(3);

    private readonly CollectionPlanner _planner = new(options.GcInterval);
    private readonly long _created = timeProvider.GetTimestamp();
    private TimeSpan _nextMeasuring;

    /// <inheritdoc/>
    public string Name => "garbage-collection";

    private TimeSpan Now => timeProvider.GetElapsedTime(_created);

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var space = await reader.ReadAsync(cancellationToken);
        if (!_planner.NeedsCollection(space, Now))
            status.Obstacle = string.Empty;
        var isDue = _planner.IsCollectionDue(space, Now) && !await MustWaitForTrackerAsync(space, cancellationToken);

        // The random pause separates peers that have claimed the turn at the same moment.
        if (isDue && !await turn.TryRunAsync(async () => space = await CollectAsync(space, cancellationToken), cancellationToken))
            return Pace.After(GetInterval(space) * (0.5 + random.NextDouble()));

        var isMeasuringDue = isDue || space.HasWaitingUploads || Now >= _nextMeasuring;
        if (!_planner.AwaitsCompaction(space, Now) && isMeasuringDue && _planner.MayEndGrace(space, hasJustCollected: isDue))
            await EndGraceAsync(space, cancellationToken);

        // Purged content is neither garbage nor in its grace while its check runs, which takes seconds if a member is down.
        if (_planner.AreUploadsStuck(space) && !await room.HasQueuedUnpinsAsync(cancellationToken))
            await room.RejectWaitingUploadsAsync(cancellationToken);
        await room.RetryPinsThatFitAsync(space, cancellationToken);
        return Pace.After(GetInterval(space));
    }

    private static TimeSpan GetInterval(RepoSpace space) => space.IsShort ? ShortCheckInterval : CheckInterval;

    private async Task<bool> MustWaitForTrackerAsync(RepoSpace space, CancellationToken cancellationToken)
    {
        if (_planner.ExpectsUnpins(Now))
            return await room.HasQueuedUnpinsAsync(cancellationToken);

        // A peer that was set up again beside its old blocks looks like a new cluster until it meets another peer.
        return space is { Unpins: 0, HasWaitingUploads: false } && !await room.HasPinsetAsync(cancellationToken);
    }

    /// <returns>The space after the collection.</returns>
    private async Task<RepoSpace> CollectAsync(RepoSpace before, CancellationToken cancellationToken)
    {
        var result = await RunAsync(before, cancellationToken);

        // With enough room, a collection that waits for an upload is no problem.
        var isHarmless = result.Outcome == CollectionOutcome.PutOff && !before.IsShort;
        status.Obstacle = isHarmless ? string.Empty : result.Obstacle;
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
                _planner.OnPutOff(Now);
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
            var ended = await room.EndGraceAsync(space, bytes, cancellationToken);
            _planner.OnGraceEnded(space, ended.Count, ended.Bytes, Now);
        }
    }
}
