using Cluster.Model;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Commands;

/// <summary>Waits until peers have reached a status.</summary>
internal static class PinStatusWaiter
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private const TrackerStatus Failed = TrackerStatus.ClusterError | TrackerStatus.PinError | TrackerStatus.UnpinError;

    /// <summary>Requests the status every second until enough peers have reached it, and returns the last response.</summary>
    /// <param name="session">The client.</param>
    /// <param name="cid">The CID.</param>
    /// <param name="target">Pinned or unpinned.</param>
    /// <param name="limit">Required number of peers; 0 and less for all.</param>
    /// <param name="timeout">Effective above one second; 0 for no timeout.</param>
    /// <param name="cancel">Cancels waiting.</param>
    /// <exception cref="CommandException">A peer failed, or the timeout expired.</exception>
    public static async Task<GlobalPinInfo> ForAsync(
        CtlContext session, Cid cid, TrackerStatus target, int limit, GoDuration timeout, CancellationToken cancel)
    {
        const string doing = "waiting for pin status";
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        // Timers accept at most about 49 days.
        if (timeout > GoDuration.FromSeconds(1) && timeout.ToTimeSpan() < TimeSpan.FromDays(40))
            limited.CancelAfter(timeout.ToTimeSpan());
        using var timer = new PeriodicTimer(Interval, session.Clock);
        try
        {
            while (true)
            {
                await timer.WaitForNextTickAsync(limited.Token);
                var status = await session.Client.StatusAsync(cid, local: false, limited.Token);
                if (HasReachedStatus(status, target, limit))
                    return status;
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new CommandException(doing, "context deadline exceeded", ExitCodes.WaitTimeout);
        }
        catch (ClusterApiException e)
        {
            throw new CommandException(doing, e.Error.Message);
        }
    }

    private static bool HasReachedStatus(GlobalPinInfo status, TrackerStatus target, int limit)
    {
        var peers = status.PeerMap ?? [];
        var reached = 0;
        var settled = 0;
        foreach (var (_, info) in peers)
        {
            if (info.Status == TrackerStatus.Undefined || (info.Status & Failed) != 0)
                throw new CommandException("waiting for pin status", "error has occurred while attempting to reach status: " + target.ToText());
            if (info.Status == target)
                reached++;
            if (info.Status == target || (target == TrackerStatus.Pinned && info.Status == TrackerStatus.Remote))
                settled++;
        }

        return limit > 0 ? reached >= Math.Min(limit, peers.Count) : settled == peers.Count;
    }
}
