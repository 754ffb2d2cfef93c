using Cluster.Ctl.Output;
using Cluster.Model;
using Cluster.RestClient;
using Ipld;
using Api = Cluster.Contracts.Api.V1;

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
    /// <param name="timeout">Null for no timeout.</param>
    /// <param name="cancel">Cancels waiting.</param>
    /// <exception cref="CommandException">A peer failed, or the timeout expired.</exception>
    public static async Task<GlobalPinInfo> ForAsync(
        CtlContext session, Cid cid, TrackerStatus target, int limit, TimeSpan? timeout, CancellationToken cancel)
    {
        const string doing = "waiting for pin status";
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        if (timeout is { } length)
            limited.CancelAfter(length);
        GlobalPinInfo? status = null;
        using var timer = new PeriodicTimer(Interval, session.Clock);
        try
        {
            while (true)
            {
                await timer.WaitForNextTickAsync(limited.Token);
                status = await session.Client.StatusAsync(cid, local: false, limited.Token);
                var isSharded = target == TrackerStatus.Pinned
                    && (status.PeerMap ?? []).Any(peer => peer.Value.Status == TrackerStatus.Sharded);
                if (isSharded ? await HasAllShardsAsync(session, cid, limit, limited.Token) : HasReachedStatus(status, target, limit))
                    return status;
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            var state = status is null ? "" : $" ({PinTables.Summarize(status)})";
            var text = $"timed out before the content was {target.ToText()}{state}. The peers go on; check with \"status {cid}\".";
            throw new CommandException(doing, text, ExitCodes.WaitTimeout);
        }
        catch (ClusterApiException e)
        {
            throw new CommandException(doing, $"{PeerErrors.Describe(e)}. {PeerErrors.Advise(e)}".TrimEnd());
        }
    }

    /// <summary>The root of sharded content never has the status pinned, so its copies are counted: those of its worst shard.</summary>
    private static async Task<bool> HasAllShardsAsync(CtlContext session, Cid root, int limit, CancellationToken cancel)
    {
        var pin = await session.Client.CallAsync<Api.CountedPin>(new Api.GetCopiesRequest { Cid = root.ToString() }, cancel);
        return pin.Good > 0 && pin.Good >= (limit > 0 ? Math.Min(limit, pin.Needed) : pin.Needed);
    }

    private static bool HasReachedStatus(GlobalPinInfo status, TrackerStatus target, int limit)
    {
        var peers = status.PeerMap ?? [];
        var reached = 0;
        var settled = 0;
        foreach (var (peer, info) in peers)
        {
            if (info.Status == TrackerStatus.Undefined || (info.Status & Failed) != 0)
            {
                var cause = info.Error.Length > 0 ? info.Error.ReplaceLineEndings(" ").Trim() : info.Status.ToText();
                throw new CommandException(
                    "waiting for pin status",
                    $"the {(target == TrackerStatus.Pinned ? "pin" : "unpin")} failed on {TextOutput.PeerLabel(info.PeerName, peer.ToString())}: {cause}. "
                    + "The peer tries again by itself; \"recover\" makes it try now.");
            }

            if (info.Status == target)
                reached++;
            if (info.Status == target || (target == TrackerStatus.Pinned && info.Status == TrackerStatus.Remote))
                settled++;
        }

        return limit > 0 ? reached >= Math.Min(limit, peers.Count) : settled == peers.Count;
    }
}
