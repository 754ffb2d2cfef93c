using System.Diagnostics.Metrics;
using Cluster.Consensus.Placement;

namespace Cluster.Consensus.HostedServices;

/// <summary>Runs the two halves of moves side by side, so that slow confirmations do not hold up transfers.</summary>
public sealed class MoveWorker(PlacementContext context, MoveStarter starter, MoveFinisher finisher, Readiness readiness)
    : BackgroundService
{
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMilliseconds(200);

    // Each step counts copies on all peers and commits. While moves wait at their receivers, that need not be prompt.
    private static readonly TimeSpan RefillInterval = TimeSpan.FromMilliseconds(120);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var meter = new Meter("Cluster.Consensus");
        meter.CreateObservableGauge("ipfscluster_moves_pending", Measure, description: "Moves that this peer has queued or in transfer");
        await readiness.WhenReady.WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(
            RunAsync(
                starter.StepAsync, () => starter.IsTransferring, () => starter.HasReserve ? RefillInterval : MinBackoff, stoppingToken),
            RunAsync(finisher.StepAsync, () => finisher.HasMore, static () => MinBackoff, stoppingToken));
    }

    private IEnumerable<Measurement<int>> Measure() => Enum.GetValues<MoveReason>().Select(reason => new Measurement<int>(
        starter.GetPending(reason), new KeyValuePair<string, object?>("reason", reason.ToString().ToLowerInvariant())));

    private async Task RunAsync(
        Func<CancellationToken, Task<bool>> step, Func<bool> isBusy, Func<TimeSpan> getMinDelay, CancellationToken cancellationToken)
    {
        var delay = MinBackoff;
        var isCaughtUp = false;
        while (!cancellationToken.IsCancellationRequested)
        {
            var marksChanged = context.Marks.WhenChanged;
            try
            {
                if (!isCaughtUp)
                    await context.Consensus.CaughtUpAsync(cancellationToken);
                isCaughtUp = true;
                await context.Consensus.StateMergedAsync(cancellationToken);
                delay = await step(cancellationToken) ? getMinDelay()
                    : !isBusy() ? IdleInterval
                    : delay * 2 < MaxBackoff ? delay * 2 : MaxBackoff;
            }
            catch (Exception error)
            {
                if (!cancellationToken.IsCancellationRequested)
                    PlacementLog.MovesFailed(context.Logger, error.Message);
                delay = JobRunner.RetryDelay;
            }

            await Task.WhenAny(marksChanged, Task.Delay(delay, context.Time, cancellationToken));
        }
    }
}
