using Cluster.Consensus.Pinning;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Users;

/// <summary>Runs the <see cref="RequestAuditor"/> while it has work. A clock that is ahead of most peers' ends nothing early.</summary>
internal sealed class RequestAuditWorker(
    RequestAuditor auditor, OwnerIndex owners, Readiness readiness, IExpiryClock clock, Func<TimeSpan> getClockLead,
    TimeProvider timeProvider, ILogger logger) : BackgroundService
{
    // A long queue may take about a twentieth of the time.
    private const int DelayFactor = 20;

    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(15);

    private DateTimeOffset Now => timeProvider.GetUtcNow() - getClockLead();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await readiness.WhenReady.WaitAsync(stoppingToken);
            await Task.WhenAll(
                RepeatAsync(() => auditor.ExpireAsync(Now, clock, stoppingToken), MinDelay, MaxDelay, stoppingToken),
                RepeatAsync(() => MeasureAsync(SizeQueue.Fetching, stoppingToken), MinDelay, MaxDelay, stoppingToken),
                RepeatAsync(() => MeasureAsync(SizeQueue.Unmeasured, stoppingToken), MaxDelay, TimeSpan.FromHours(1), stoppingToken));
        }
        catch (Exception error) when (error is OperationCanceledException or ClusterException && stoppingToken.IsCancellationRequested)
        {
            // The peer stops.
        }
    }

    private async Task<bool> MeasureAsync(SizeQueue queue, CancellationToken cancellationToken)
    {
        await auditor.MeasureAsync(queue, Now, cancellationToken);

        // Requests move from the first queue to the second without a signal.
        return auditor.HasRequests(SizeQueue.Fetching) || auditor.HasRequests(queue);
    }

    /// <summary>Repeats a step while it returns true, and again after each change.</summary>
    private async Task RepeatAsync(Func<Task<bool>> step, TimeSpan minDelay, TimeSpan maxDelay, CancellationToken cancellationToken)
    {
        while (true)
        {
            var (changed, started, delay) = (owners.WhenChanged, timeProvider.GetTimestamp(), MaxDelay);
            try
            {
                var hasMore = await step();
                delay = new(Math.Clamp(timeProvider.GetElapsedTime(started).Ticks * DelayFactor, minDelay.Ticks, maxDelay.Ticks));
                if (!hasMore)
                {
                    await changed.WaitAsync(cancellationToken);
                    delay = minDelay;
                }
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                UsersLog.AuditFailed(logger, error.Message);
            }

            await Task.Delay(delay, timeProvider, cancellationToken);
        }
    }
}
