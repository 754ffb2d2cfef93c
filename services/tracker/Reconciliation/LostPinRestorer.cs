using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Ipld;
using Libp2p.Transfers;

namespace Cluster.Tracker.Reconciliation;

/// <summary>
/// Pins the copies again that have moved away and have lost their pins, because only a pinned copy is counted and served. It fetches
/// nothing, so a copy that lacks blocks stays without a pin, and is tried again now and then. Thread-safe.
/// </summary>
public sealed class LostPinRestorer(PinTracker tracker, CallInvoker connector, TimeProvider timeProvider, ILogger logger)
{
    private const int PinsPerCall = 32;
    private const int MaxIncomplete = 100_000;

    /// <summary>The retries of incomplete copies take at most one part in so many of the time.</summary>
    private static readonly WorkRest RetryRest = new(100) { Max = TimeSpan.FromHours(6) };

    private static readonly TimeSpan MinRest = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinRetryDelay = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ErrorDelay = TimeSpan.FromSeconds(5);

    private readonly Connector.ConnectorClient _connector = new(connector);
    private readonly ProbedLiveness _liveness = ServiceLiveness.Create(connector, timeProvider);

    /// <summary>The rows that the last pass could not pin. The set is replaced and never changed.</summary>
    private volatile HashSet<(Cid, DateTimeOffset)> _incomplete = [];

    /// <summary>The timestamp at which a pass for newly lost pins began; 0 once it has succeeded.</summary>
    private long _passBegan;

    private bool IsInShortPass => Volatile.Read(ref _passBegan) is not 0 and var began && timeProvider.GetElapsedTime(began) < MaxWait;

    /// <summary>Returns whether the blocks of a row have lost their pin, and have yet to be pinned or found incomplete.</summary>
    public bool IsPending(TrackedPin row) =>
        row.IsKeptWithoutPin && _incomplete is { Count: < MaxIncomplete } known && !known.Contains((row.Cid, row.Since));

    /// <summary>Waits briefly for the pins that have just been lost, so that a report counts their copies.</summary>
    /// <returns>Whether there was anything to wait for.</returns>
    public async Task<bool> TryWaitAsync(CancellationToken cancellationToken)
    {
        var began = timeProvider.GetTimestamp();
        var hasWaited = false;
        while ((tracker.PinLost.WhenSet.IsCompleted && Volatile.Read(ref _passBegan) == 0) || IsInShortPass)
        {
            if (timeProvider.GetElapsedTime(began) >= MaxWait)
                break;
            hasWaited = true;
            await Task.Delay(PollInterval, timeProvider, cancellationToken);
        }

        return hasWaited;
    }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var retriedAt = timeProvider.GetTimestamp();
        var retryDelay = TimeSpan.Zero;
        while (true)
        {
            var began = timeProvider.GetTimestamp();
            var retries = timeProvider.GetElapsedTime(retriedAt) >= retryDelay;
            if (tracker.PinLost.WhenSet.IsCompleted)
                Volatile.Write(ref _passBegan, began);
            tracker.PinLost.Reset();
            try
            {
                await RunPassAsync(retries, cancellationToken);
            }
            catch (RpcException error)
            {
                cancellationToken.ThrowIfCancellationRequested();
                TrackerLog.NotPinnedAgain(logger, error.Status.Detail);
                await Task.Delay(ErrorDelay, timeProvider, cancellationToken);
                continue;
            }

            Volatile.Write(ref _passBegan, 0);
            if (retries)
            {
                retryDelay = MinRetryDelay + RetryRest.After(timeProvider.GetElapsedTime(began));
                retriedAt = timeProvider.GetTimestamp();
            }

            await Task.Delay(MinRest, timeProvider, cancellationToken);
            var timeout = _incomplete.Count == 0 ? Timeout.InfiniteTimeSpan : MinRetryDelay;
            await tracker.PinLost.WhenSet.WaitAsync(timeout, timeProvider, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private async Task RunPassAsync(bool retries, CancellationToken cancellationToken)
    {
        HashSet<(Cid, DateTimeOffset)> incomplete = [];
        for (Cid? after = null; ReadPage(after) is [.., var last] page; after = last.Cid)
        {
            var pinned = await PinAsync(page.FindAll(row => retries || !_incomplete.Contains((row.Cid, row.Since))), cancellationToken);
            var left = page.ExceptBy(pinned, static row => row.Cid).Take(MaxIncomplete - incomplete.Count);
            incomplete.UnionWith(left.Select(static row => (row.Cid, row.Since)));
        }

        _incomplete = incomplete;
    }

    private List<TrackedPin> ReadPage(Cid? after)
    {
        List<TrackedPin> page = [];
        if (tracker.Count(TrackedPinState.Retained) == 0)
            return page;
        using var reader = tracker.OpenRows([TrackedPinState.Retained], after)
            ?? throw new RpcException(new Status(StatusCode.Unavailable, "the disk of the tracker is full"));
        while (page.Count < PinsPerCall && reader.MoveNext())
        {
            if (reader.Current.IsKeptWithoutPin)
                page.Add(reader.Current);
        }

        return page;
    }

    /// <summary>Returns the CIDs that are pinned now.</summary>
    private async Task<Cid[]> PinAsync(List<TrackedPin> rows, CancellationToken cancellationToken)
    {
        if (rows.Count == 0)
            return [];
        var request = new PinStoredRequest();
        rows.ForEach(row => (row.MaxDepth == 0 ? request.Direct : request.Recursive).Add(row.Cid.ToByteString()));

        // The IPFS daemon reads all their blocks, so only the connector can tell a slow request from a dead one.
        var response = await _liveness.CallAsync(options => _connector.PinStoredAsync(request, options), timeProvider, cancellationToken);
        Cid[] pinned = [.. response.Cids.Select(static cid => cid.ToCid())];
        if (pinned.Length == 0)
            return [];
        TrackerLog.PinnedAgain(logger, pinned.Length);
        tracker.Apply((core, now) =>
        {
            foreach (var row in rows.IntersectBy(pinned, static row => row.Cid))
            {
                // The deletion rule may have given the copy up meanwhile, and then has to judge the new pin too.
                if (core.View(row.Cid).Pin is null)
                    core.Marks.MarkRemoved(null, row.Cid, now, skipsGrace: true);
                else
                    core.Observe(row.Cid, row.MaxDepth == 0 ? IpfsPinStatus.Direct : IpfsPinStatus.Recursive, asOf: now, now);
            }
        });
        return pinned;
    }
}
