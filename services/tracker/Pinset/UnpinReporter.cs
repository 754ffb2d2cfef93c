using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;

namespace Cluster.Tracker.Pinset;

/// <summary>Reports completed unpins to consensus, so that a lost or restored index neither misses nor repeats one.</summary>
public sealed class UnpinReporter(PinTracker tracker, State.StateClient client, TimeProvider timeProvider, ILogger logger)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs until it is cancelled.</summary>
    public Task RunAsync(CancellationToken cancellationToken) =>
        StreamReconnector.RunAsync(ReportAsync, reason => TrackerLog.UnpinsNotConfirmed(logger, reason), timeProvider, cancellationToken);

    private async Task ReportAsync(Action connected, CancellationToken cancellationToken)
    {
        while (true)
        {
            // The run is unknown until the consensus service has sent its first changes.
            if (tracker.Position is { Run: not 0, Confirmed: not 0 } position)
            {
                var request = new StateConfirmUnpinsRequest { Sequence = position.Confirmed, Run = position.Run };
                await client.ConfirmUnpinsAsync(request, deadline: CallDeadline.After(CallTimeout), cancellationToken: cancellationToken);
                connected();
                await Task.Delay(MinInterval, timeProvider, cancellationToken);
            }

            await tracker.Changes.WaitForCompletedUnpinsAsync(cancellationToken);
        }
    }
}
