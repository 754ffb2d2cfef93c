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

    /// <summary>Runs until it is cancelled.</summary>
    public Task RunAsync(CancellationToken cancellationToken) => TaskGroup.RunAsync(
        [
            QueueSelectedAsync,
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

    private async Task RunAsync(ScrubQueue queue, CancellationToken cancellationToken)
    {
        while (true)
        {
            var added = tracker.ScrubWorkAdded;
            var delay = await RunPassAsync(queue, added, cancellationToken);
            delay = TimeSpan.FromTicks(Math.Clamp(delay.Ticks, MinDelay.Ticks, MaxDelay.Ticks));
            await added.WaitAsync(delay, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Checks the copies that are due. Returns the time until the next one is.</summary>
    private async Task<TimeSpan> RunPassAsync(ScrubQueue queue, Task added, CancellationToken cancellationToken)
    {
        var after = new ScrubPosition(queue);
        while (connector.Health is { Up: true } && tracker.GetNextScrub(after) is { } next)
        {
            var delay = next.GetDelay(tracker.Settings.ScrubInterval, timeProvider.GetUtcNow());
            if (delay > TimeSpan.Zero)
                return delay;
            await tracker.DiskSpaceAvailable.WaitAsync(cancellationToken);
            await verifier.ScrubAsync(next.Cid, cancellationToken);
            after = next;

            // Newer copies go first.
            if (queue == ScrubQueue.Urgent && added.IsCompleted)
                break;
        }

        return MaxDelay;
    }
}
