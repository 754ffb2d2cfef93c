using Cluster.Hosting.Lifetime;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Copies;

/// <summary>
/// Works through the scrub queues, each on its own, so that a large routine check delays no healing. A result moves a copy in the stored
/// queues, so a restarted tracker continues with the next one.
/// </summary>
internal sealed class ScrubScheduler(PinTracker tracker, ConnectorConnection connector, CopyVerifier verifier, TimeProvider timeProvider)
{
    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);

    // Also the delay before checks that had no result are repeated.
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan FillInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CountInterval = TimeSpan.FromSeconds(10);

    /// <summary>Runs until it is cancelled.</summary>
    public Task RunAsync(CancellationToken cancellationToken) => TaskGroup.RunAsync(
        [
            QueueSelectedAsync,
            FillTableAsync,
            stopped => RunAsync(ScrubQueue.Routine, stopped),
            stopped => RunAsync(ScrubQueue.Urgent, stopped),
            stopped => RunAsync(ScrubQueue.Healing, stopped),
            stopped => RunAsync(ScrubQueue.Damaged, stopped),
        ],
        cancellationToken);

    private async Task QueueSelectedAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await tracker.DiskSpaceAvailable.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            var added = tracker.ScrubWorkAdded;
            if (!tracker.QueueSelectedChecks())
                await added.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Has the copies checked whose blocks the connector's table lacks, unless the operator has turned scrubs off.</summary>
    private async Task FillTableAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(FillInterval, timeProvider, cancellationToken);
            if (tracker.Settings.ScrubInterval == TimeSpan.Zero || tracker.Copies.Count == 0
                || await verifier.TryGetProgressAsync(cancellationToken) is not { } report)
            {
                continue;
            }

            tracker.Apply((core, _) => core.Checks.Fills.SetTable(report.TableId));
            for (var hasMore = true; hasMore && connector.Health is { Up: true };)
            {
                await tracker.DiskSpaceAvailable.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                (var copy, hasMore) = tracker.Apply(static (core, now) => core.Checks.Fills.Take(now));

                // A copy that cannot be checked while the IPFS daemon is up must not hold up the others.
                if (copy is { } cid && !await verifier.FillAsync(cid, cancellationToken) && connector.Health is not { Up: true })
                    tracker.Apply(static (core, _) => core.Checks.Fills.Repeat());
            }
        }
    }

    private async Task RunAsync(ScrubQueue queue, CancellationToken cancellationToken)
    {
        while (true)
        {
            var added = tracker.ScrubWorkAdded;
            var delay = await RunPassAsync(queue, added, cancellationToken);
            if (queue == ScrubQueue.Routine)
                tracker.Progress.Due = default;
            delay = TimeSpan.FromTicks(Math.Clamp(delay.Ticks, MinDelay.Ticks, MaxDelay.Ticks));
            await added.WaitAsync(delay, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Checks the copies that are due. Returns the time until the next one is.</summary>
    private async Task<TimeSpan> RunPassAsync(ScrubQueue queue, Task added, CancellationToken cancellationToken)
    {
        var after = new ScrubPosition(queue);
        long? countedAt = null;
        while (connector.Health is { Up: true } && tracker.GetNextScrub(after) is { } next)
        {
            var delay = next.GetDelay(tracker.Settings.ScrubInterval, timeProvider.GetUtcNow());
            if (delay > TimeSpan.Zero)
                return delay;
            await tracker.DiskSpaceAvailable.WaitAsync(cancellationToken);
            if (queue == ScrubQueue.Routine && (countedAt is not { } last || timeProvider.GetElapsedTime(last) >= CountInterval))
            {
                tracker.CountDueChecks();
                countedAt = timeProvider.GetTimestamp();
            }

            await verifier.ScrubAsync(next.Cid, cancellationToken);
            after = next;

            // Newer copies go first.
            if (queue == ScrubQueue.Urgent && added.IsCompleted)
                break;
        }

        return MaxDelay;
    }
}
