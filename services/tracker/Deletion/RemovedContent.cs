using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>The content that this peer keeps after its removal, as a source of space. Thread-safe.</summary>
public sealed class RemovedContent(
    PinTracker tracker, Connector.ConnectorClient connector, ConnectorConnection connection, TimeProvider timeProvider)
{
    // Other inputs of the tracker wait while a page is handled.
    private const int PageSize = 500;
    private const int MaxListed = 100_000;

    private const string StillKept = "it may not delete the content yet, and 'health spare' shows what it waits for";

    private static readonly TimeSpan PurgeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PurgePollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MeasureTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The time that one listing may spend on requests to the IPFS daemon. The next one measures further items.</summary>
    private static readonly TimeSpan MaxMeasuringTime = TimeSpan.FromSeconds(10);

    /// <summary>The sizes that were requested from the IPFS daemon, for the items of the last listing.</summary>
    private volatile Dictionary<Measurement, long> _measured = [];

    /// <summary>Purges items. It waits briefly, because a garbage collection usually follows.</summary>
    public async Task<EndGraceResponse> PurgeAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        var (started, kept) = (timeProvider.GetTimestamp(), tracker.Apply((core, _) => cids.Count(core.Marks.Purge)));
        while (timeProvider.GetElapsedTime(started) < PurgeTimeout
            && cids.Any(cid => tracker.View(cid).Pin is { State: TrackedPinState.UnpinQueued }))
        {
            await Task.Delay(PurgePollInterval, timeProvider, cancellationToken);
        }

        var isKept = cids.Any(IsDeferred) || tracker.ListSpareUploads().IntersectBy(cids, static upload => upload.Cid).Any();
        return new() { Ended = (uint)kept, Error = isKept ? StillKept : string.Empty };

        bool IsDeferred(Cid cid) => tracker.View(cid).Pin is { State: TrackedPinState.Deferred } pin
            && tracker.Read(core => core.Deletions.Explain(pin, [])) is not { Reason: Contracts.Api.V1.SpareReason.Checking };
    }

    /// <summary>Returns the sum of the sizes, or any sum that is enough.</summary>
    /// <param name="enough">The sum at which counting stops.</param>
    /// <param name="repoSize">The size of the repository.</param>
    /// <param name="cancellationToken">Stops the requests to the IPFS daemon.</param>
    public async Task<long> MeasureAsync(long enough, long repoSize, CancellationToken cancellationToken)
    {
        var items = await ListOldestAsync(enough, repoSize, cancellationToken);
        var sum = items.Sum(static item => item.Bytes);
        var unlisted = items.Count < MaxListed ? 0 : Math.Max(0, tracker.Count(TrackedPinState.InGrace) - items.Count);
        return sum + (sum / MaxListed * unlisted);
    }

    /// <summary>Ends the grace of the items that were removed first, until their sizes reach a sum or none is left.</summary>
    /// <returns>The number of items and the sum of their sizes.</returns>
    public async Task<(long Count, long Bytes)> EndOldestAsync(long bytes, long repoSize, CancellationToken cancellationToken)
    {
        var needed = DropSurplus(await ListOldestAsync(bytes, repoSize, cancellationToken), bytes);
        var count = needed.Chunk(PageSize).Sum(page => tracker.Apply((core, _) => page.LongCount(item => core.Marks.Reclaim(item.Cid))));
        return (count, needed.Sum(static item => item.Bytes));
    }

    /// <summary>Spares the items without which the others still reach the sum, the newest first. One large item can spare many.</summary>
    private static List<Item> DropSurplus(List<Item> items, long bytes)
    {
        var surplus = Math.Max(0, items.Sum(static item => item.Bytes) - bytes);
        var needed = new List<Item>();
        for (var i = items.Count - 1; i >= 0; i--)
        {
            if (items[i].Bytes <= surplus)
                surplus -= items[i].Bytes;
            else
                needed.Add(items[i]);
        }

        return needed;
    }

    private async Task<List<Item>> ListOldestAsync(long enough, long repoSize, CancellationToken cancellationToken)
    {
        // An item that cannot be measured is taken to have an equal share of the repository.
        var (started, estimate) = (timeProvider.GetTimestamp(), Math.Max(1, repoSize / Math.Max(1, tracker.Total)));
        var (earlier, measured) = (_measured, new Dictionary<Measurement, long>());
        var ipfsUpSince = connection.Health?.Since?.ToDateTimeOffset();
        var items = new List<Item>();
        long sum = 0;
        var removed = ListReclaimable(TrackedPinState.Deferred).Concat(ListReclaimable(TrackedPinState.InGrace));
        foreach (var pin in removed.Take(MaxListed).TakeWhile(_ => sum < enough))
        {
            // A stated size is chosen by the author of the content.
            var bytes = Math.Min(repoSize, await GetSizeAsync(pin));
            items.Add(new(pin.Cid, bytes));
            sum += bytes;
        }

        _measured = measured;
        return items;

        async ValueTask<long> GetSizeAsync(TrackedPin pin)
        {
            // An IPFS daemon may have restarted with another disk, and no comparison with its pins looks at removed content.
            if (pin is { Size: > 0, IsDamaged: false } && pin.CheckedAt >= ipfsUpSince)
                return pin.Size;
            var (key, assumed) = (new Measurement(pin.Cid, pin.Since, ipfsUpSince), pin.Size > 0 ? pin.Size : estimate);
            if (earlier.TryGetValue(key, out var known))
                return measured[key] = known;
            if (timeProvider.GetElapsedTime(started) >= MaxMeasuringTime)
                return assumed;
            return measured[key] = await RequestSizeAsync(pin.Cid, cancellationToken) ?? assumed;
        }
    }

    private IEnumerable<TrackedPin> ListReclaimable(TrackedPinState state)
    {
        for (var page = tracker.PageRemoved(state, null, PageSize); page.Count > 0; page = tracker.PageRemoved(state, page[^1], PageSize))
        {
            foreach (var pin in page.Where(pin => tracker.Read(core => core.Marks.CanReclaim(pin.Cid))))
                yield return pin;
        }
    }

    /// <summary>Returns null if the content cannot be measured, or not in time.</summary>
    /// <exception cref="RpcException">The IPFS daemon is away.</exception>
    private async Task<long?> RequestSizeAsync(Cid cid, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(MeasureTimeout, timeProvider, cancellationToken);
        try
        {
            var response = await connector.MeasurePinAsync(new() { Cid = cid.ToByteString() }, cancellationToken: deadline.Token);
            return long.CreateSaturating(response.Bytes);
        }
        catch (Exception error) when (error is RpcException { StatusCode: not StatusCode.Unavailable } or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    private readonly record struct Item(Cid Cid, long Bytes);

    /// <summary>A measured size holds for one removal of a CID and for one run of the IPFS daemon.</summary>
    private readonly record struct Measurement(Cid Cid, DateTimeOffset RemovedAt, DateTimeOffset? IpfsUpSince);
}
