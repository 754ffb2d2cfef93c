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

    /// <summary>A peer that restarts or changes its address is back by then. Without a limit, a dead one would block a script.</summary>
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromMinutes(5);

    private const TrackerStatus Failed = TrackerStatus.PinError | TrackerStatus.UnpinError;

    /// <summary>Requests the status every second until enough peers have reached it, and returns the last response.</summary>
    /// <param name="session">The client.</param>
    /// <param name="cid">The CID.</param>
    /// <param name="target">Pinned or unpinned.</param>
    /// <param name="limit">Required number of peers; 0 and less for all.</param>
    /// <param name="timeout">Null for no timeout.</param>
    /// <param name="cancel">Cancels waiting.</param>
    /// <exception cref="CommandException">A peer failed, the remaining peers stay silent, or the timeout expired.</exception>
    public static async Task<GlobalPinInfo> ForAsync(
        CtlContext session, Cid cid, TrackerStatus target, int limit, TimeSpan? timeout, CancellationToken cancel)
    {
        const string doing = "waiting for pin status";
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        if (timeout is { } length)
            limited.CancelAfter(length);
        GlobalPinInfo? status = null;
        long? silentSince = null;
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

                // The status of a sharded root does not tell which peers its shards are waiting for.
                silentSince = !isSharded && AwaitsOnlySilentPeers(status, target) ? silentSince ?? session.Clock.GetTimestamp() : null;
                if (timeout is null && silentSince is { } since && session.Clock.GetElapsedTime(since) >= SilenceTimeout)
                    throw new CommandException(doing, DescribeSilence(status, target));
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

    /// <summary>The status <c>cluster_error</c> says only that a peer or its IPFS daemon has not answered. It may succeed later.</summary>
    private static bool AwaitsOnlySilentPeers(GlobalPinInfo status, TrackerStatus target) =>
        (status.PeerMap ?? []).Select(static peer => peer.Value.Status)
            .Where(state => state != target && state is not (TrackerStatus.Remote or TrackerStatus.Sharded))
            .Distinct().ToList() is [TrackerStatus.ClusterError];

    private static string DescribeSilence(GlobalPinInfo status, TrackerStatus target)
    {
        var (peer, info) = (status.PeerMap ?? []).First(static peer => peer.Value.Status == TrackerStatus.ClusterError);
        return $"{TextOutput.PeerLabel(info.PeerName, peer.ToString())} has not told its status for five minutes "
            + $"({info.Error.ReplaceLineEndings(" ").Trim()}), so it is unknown whether the content is {target.ToText()} there. "
            + $"The peer catches up when it is back; check with \"status {status.Cid}\".";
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
