using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Copies;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>Runs the checks of one lane: new marks at once, and waiting copies in reviews that get rarer while nothing changes.</summary>
internal sealed class CheckScheduler(PinTracker tracker, CheckLane lane, FindingsReader reader, TimeProvider timeProvider, ILogger logger)
{
    // Further permits would expire in the queue.
    private const int MaxQueuedUnpins = 1024;

    private static readonly TimeSpan QueuePollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PausePerCall = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseAfterMoves = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RestPerWaitingCopy = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(10);

    private readonly long _started = timeProvider.GetTimestamp();
    private TimeSpan _changedAt;
    private TimeSpan _restsUntil;
    private TimeSpan _nextWarning;

    private TimeSpan Now => timeProvider.GetElapsedTime(_started);

    private long Waiting => lane.States.Sum(tracker.Count);

    private TimeSpan NextReview => _restsUntil + Clamp((_restsUntil - _changedAt) / 8, MaxBackoff);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            lane.Due.Reset();
            if (await CheckDueAsync(cancellationToken))
                _changedAt = Now;
            if (Now >= NextReview)
                await ReviewAsync(cancellationToken);

            // With a minimum retention even an empty review is useful, because it stores the running time.
            var isIdle = Waiting == 0 && tracker.Settings.MinRetention <= TimeSpan.Zero;
            var delay = isIdle ? Timeout.InfiniteTimeSpan : Clamp(NextReview - Now, MaxBackoff) + TimeSpan.FromMilliseconds(1);
            await lane.Due.WhenSet.WaitAsync(delay, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private static TimeSpan Clamp(TimeSpan time, TimeSpan max) => TimeSpan.FromTicks(Math.Clamp(time.Ticks, 0, max.Ticks));

    private async Task ReviewAsync(CancellationToken cancellationToken)
    {
        var began = Now;
        Cid? after = null;
        do
        {
            after = tracker.EnqueueWaiting(lane, after);
            await CheckDueAsync(cancellationToken);
        }
        while (after is not null);

        // Reviews of many copies take half of the time at most, and far less if they achieve nothing.
        _restsUntil = Now + MinInterval + Clamp(Now - began, MaxBackoff) + (_changedAt >= began ? default : RestPerWaitingCopy * Waiting);
        if (lane.IsForMoves && Now >= _nextWarning && tracker.ListWaiting(WarningInterval, SpareReason.Confirmation) is [_, ..] overdue)
        {
            CopyLog.Retaining(logger, overdue.Count, overdue[0].Cid, overdue[0].Obstacle.Detail);
            _nextWarning = Now + WarningInterval;
        }
    }

    /// <summary>Checks the copies that are due now, and returns whether there were any.</summary>
    private async Task<bool> CheckDueAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var due = tracker.Read(core => core.Deletions.AreHeld ? 0 : lane.Count);
        for (var left = due; left > 0; left -= lane.BatchSize)
        {
            while (tracker.Read(static core => core.Scheduler.PermittedUnpins) >= MaxQueuedUnpins)
                await Task.Delay(QueuePollInterval, timeProvider, cancellationToken);
            if (tracker.Apply((core, now) => core.Deletions.Begin(lane, now)) is not [_, ..] checks)
                continue;
            await CheckAsync(checks, cancellationToken);

            // The pause lets further marks share the next calls. A round costs more the more members there are.
            var pause = lane.IsForMoves ? PauseAfterMoves : Clamp(PausePerCall * reader.CallsPerRound, MinInterval);
            if (left < lane.BatchSize)
                await Task.Delay(pause, timeProvider, cancellationToken);
        }

        return due > 0;
    }

    private async Task CheckAsync(IReadOnlyList<DeletionCheck> checks, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(tracker.Settings.ConfirmationTtl, timeProvider, cancellationToken);
        try
        {
            var findings = await reader.CheckAsync([.. checks.Select(static check => check.Cid)], lane.IsForMoves, deadline.Token);
            if (tracker.Apply((core, now) => core.Deletions.Conclude(checks, findings, now)) > 0)
                _changedAt = Now;
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var reason = error is RpcException rpc && !deadline.HasExpired ? rpc.Status.Detail : "it took too long";
            tracker.Apply((core, now) => core.Deletions.Fail(checks, reason, now));
        }
    }
}
