using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Operations;
using Ipld;
using SpareReason = Cluster.Contracts.Api.V1.SpareReason;

namespace Cluster.Tracker.Deletion;

/// <summary>The content that this peer keeps after its removal, as a source of space. Thread-safe.</summary>
public sealed class RemovedContent(
    PinTracker tracker, Connector.ConnectorClient connector, ConnectorConnection connection,
    FormerOwnerService.FormerOwnerServiceClient owners, TimeProvider timeProvider)
{
    // Other inputs of the tracker wait while a page is handled.
    private const int PageSize = 500;
    private const int MaxListed = 100_000;

    private const string StillKept = "it may not delete the content yet, and 'health spare' shows what it waits for";

    private static readonly TimeSpan PurgeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PurgePollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The sizes that were requested from the IPFS daemon. Each listing drops those of the items that have gone.</summary>
    private readonly ConcurrentDictionary<Cid, RemovedSizes.Measurement> _measured = [];

    /// <summary>Purges items. It waits briefly, because a garbage collection usually follows.</summary>
    public async Task<EndGraceResponse> PurgeAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        var started = timeProvider.GetTimestamp();
        var kept = tracker.Apply((core, _) => cids.Count(core.Marks.Purge));
        while (timeProvider.GetElapsedTime(started) < PurgeTimeout
            && cids.Any(cid => tracker.View(cid).Pin is { State: TrackedPinState.UnpinQueued }))
        {
            await Task.Delay(PurgePollInterval, timeProvider, cancellationToken);
        }

        var isKept = tracker.ListSpareUploads().IntersectBy(cids, static upload => upload.Cid).Any();
        foreach (var cid in cids.TakeWhile(_ => !isKept))
            isKept = await IsKeptAsync(cid, cancellationToken);
        return new() { Ended = (uint)kept, Error = isKept ? StillKept : string.Empty };
    }

    /// <summary>Returns the sum of the sizes, or any sum that is enough.</summary>
    /// <param name="enough">The sum at which counting stops.</param>
    /// <param name="repoSize">The size of the repository.</param>
    /// <param name="cancellationToken">Stops the requests to the IPFS daemon.</param>
    public async Task<long> MeasureAsync(long enough, long repoSize, CancellationToken cancellationToken)
    {
        var items = await TakeAsync(ListOldest(), enough, BeginMeasuring(repoSize, cancellationToken));
        var sum = items.Sum(static item => item.Bytes);
        var unlisted = items.Count < MaxListed ? 0 : Math.Max(0, tracker.Count(TrackedPinState.InGrace) - items.Count);
        return sum + (sum / MaxListed * unlisted);
    }

    /// <summary>Ends the grace of the items that were removed first, until their sizes reach a sum or none is left.</summary>
    /// <returns>The number of items and the sum of their sizes.</returns>
    public async Task<(long Count, long Bytes)> EndOldestAsync(long bytes, long repoSize, CancellationToken cancellationToken) =>
        End(await TakeAsync(ListOldest(), bytes, BeginMeasuring(repoSize, cancellationToken)), bytes);

    /// <summary>Ends graces like <see cref="EndOldestAsync"/>, but begins with what users have removed beyond their quotas.</summary>
    /// <param name="bytes">The sum to reach.</param>
    /// <param name="neededBytes">
    /// The part of it that the peer lacks. The caller asks for more after a round that has not ended the shortage. A user who goes on
    /// removing can be the cause of that, so the others give no more than this.
    /// </param>
    /// <param name="repoSize">The size of the repository.</param>
    /// <param name="cancellationToken">Stops the calls to other services.</param>
    public async Task<(long Count, long Bytes)> EndExcessFirstAsync(
        long bytes, long neededBytes, long repoSize, CancellationToken cancellationToken)
    {
        // An item is listed twice if it changes its state meanwhile.
        var removed = ListOldest().DistinctBy(static pin => pin.Cid).ToList();
        var sizes = BeginMeasuring(repoSize, cancellationToken);
        var excess = await ListExcessAsync(removed, sizes, cancellationToken);
        if (excess.Count == 0)
            return End(await TakeAsync(removed, bytes, sizes), bytes);

        List<TrackedPin> first = [.. removed.Where(static pin => !pin.IsInGrace), .. excess];
        var items = await TakeAsync(first, bytes, sizes);
        var lacking = neededBytes - items.Sum(static item => item.Bytes);
        var others = removed.ExceptBy(first.Select(static pin => pin.Cid), static pin => pin.Cid);
        return lacking > 0 ? End([.. items, .. await TakeAsync(others, lacking, sizes)], neededBytes) : End(items, bytes);
    }

    /// <summary>
    /// Returns whether the deletion rule keeps content that this peer has. Every peer marks a removed version and waits for the copies of
    /// the next one, also if it has never been a holder, so only the IPFS daemon can tell whether anything is stored.
    /// </summary>
    private async Task<bool> IsKeptAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (tracker.View(cid).Pin is not { State: TrackedPinState.Deferred } pin)
            return false;
        var reason = tracker.Read(core => core.Deletions.Explain(pin, []).Reason);
        if (reason != SpareReason.Update || pin is { MayBeLost: true } or { HasHadCopy: true })
            return reason != SpareReason.Checking;
        var request = new PinStatusRequest { Cid = cid.ToByteString(), MaxDepth = pin.MaxDepth };
        return await connector.PinStatusAsync(request, cancellationToken: cancellationToken)
            is { Pin: DaemonPin.Recursive or DaemonPin.Direct } or { HasUpload: true };
    }

    private (long Count, long Bytes) End(List<Item> items, long bytes)
    {
        var needed = DropSurplus(items, bytes);
        var count = needed.Chunk(PageSize).Sum(page => tracker.Apply((core, _) => page.LongCount(item => core.Marks.Reclaim(item.Cid))));
        return (count, needed.Sum(static item => item.Bytes));
    }

    /// <summary>Spares the items without which the others still reach the sum, the last first. One large item can spare many.</summary>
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

    /// <summary>Lists the items whose grace is over, but which the deletion rule has kept, and then the others, the oldest first.</summary>
    private IEnumerable<TrackedPin> ListOldest() =>
        ListReclaimable(TrackedPinState.Deferred).Concat(ListReclaimable(TrackedPinState.InGrace)).Take(MaxListed);

    /// <summary>Lists the items in their grace that go first, because their owners have removed more than their quotas.</summary>
    private async Task<List<TrackedPin>> ListExcessAsync(List<TrackedPin> removed, RemovedSizes sizes, CancellationToken cancellationToken)
    {
        var byCid = removed.ToDictionary(static pin => pin.Cid);
        var owned = new List<OwnedRemoval>();
        foreach (var page in removed.Where(static pin => pin.IsInGrace).Chunk(CopyLimits.MaxCids))
        {
            var request = new FindFormerOwnersRequest { Cids = { page.Select(static pin => pin.Cid.ToByteString()) } };
            foreach (var item in (await owners.FindFormerOwnersAsync(request, cancellationToken: cancellationToken)).Items)
            {
                // An estimate must not put a user over the quota.
                var pin = byCid[item.Cid.ToCid()];
                var bytes = item.UploadedBytes > 0 ? long.CreateSaturating(item.UploadedBytes) : await sizes.FindAsync(pin) ?? 0;
                owned.Add(new(pin.Cid, item.Owner, long.CreateSaturating(item.MaxBytes), bytes)
                {
                    RequestedAt = item.RequestedAt?.ToDateTimeOffset() ?? default,
                    RemovedAt = pin.Since,
                });
            }
        }

        return [.. QuotaExcess.List(owned).Select(cid => byCid[cid])];
    }

    /// <summary>Returns the first items whose sizes reach a sum, or all of them.</summary>
    private static async Task<List<Item>> TakeAsync(IEnumerable<TrackedPin> pins, long enough, RemovedSizes sizes)
    {
        var items = new List<Item>();
        long sum = 0;
        foreach (var pin in pins.TakeWhile(_ => sum < enough))
        {
            items.Add(new(pin.Cid, await sizes.GetAsync(pin)));
            sum += items[^1].Bytes;
        }

        return items;
    }

    private RemovedSizes BeginMeasuring(long repoSize, CancellationToken cancellationToken)
    {
        foreach (var (cid, measured) in _measured)
        {
            if (tracker.View(cid).Pin is not { InPinset: false } pin || pin.Since != measured.RemovedAt)
                _measured.TryRemove(cid, out _);
        }

        return new(connector, _measured, timeProvider, cancellationToken)
        {
            RepoSize = repoSize,
            Estimate = Math.Max(1, repoSize / Math.Max(1, tracker.Total)),
            IpfsUpSince = connection.Health?.Since?.ToDateTimeOffset(),
        };
    }

    private IEnumerable<TrackedPin> ListReclaimable(TrackedPinState state)
    {
        for (var page = tracker.PageRemoved(state, null, PageSize); page.Count > 0; page = tracker.PageRemoved(state, page[^1], PageSize))
        {
            foreach (var pin in page.Where(pin => tracker.Read(core => core.Marks.CanReclaim(pin.Cid))))
                yield return pin;
        }
    }

    private readonly record struct Item(Cid Cid, long Bytes);
}
