using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Copies;

/// <summary>Requests confirmations for all retained copies in rounds, which become rarer while nothing changes.</summary>
internal sealed class ReleaseScheduler(
    PinTracker tracker, ReleaseService.ReleaseServiceClient consensus, TimeProvider timeProvider, ILogger logger)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(10);

    private (long Count, Cid Cid, string Reason) _overdue;
    private DateTimeOffset _nextWarning;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var changed = timeProvider.GetTimestamp();
        while (true)
        {
            if (tracker.RetainedCount == 0)
                await tracker.Retained.WhenSet.WaitAsync(cancellationToken);
            var started = timeProvider.GetTimestamp();
            var hasNew = tracker.Retained.TryReset();
            var confirmed = await ReviewAsync(TrackedPinState.Retained, cancellationToken)
                + await ReviewAsync(TrackedPinState.Superseded, cancellationToken);
            if (hasNew || confirmed > 0)
                changed = started;
            WarnIfOverdue();

            // Rounds over many copies take half of the time at most.
            await Task.Delay(MinInterval + timeProvider.GetElapsedTime(started), timeProvider, cancellationToken);
            var backoff = timeProvider.GetElapsedTime(changed) / 8;
            await WaitForSignalAsync(backoff < MaxInterval ? backoff : MaxInterval, cancellationToken);
        }
    }

    private async Task WaitForSignalAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, timeProvider, cancellationToken);
        await tracker.Retained.WhenSet.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <returns>The number of confirmed CIDs.</returns>
    private async Task<long> ReviewAsync(TrackedPinState state, CancellationToken cancellationToken)
    {
        long count = 0;
        Cid? after = null;
        do
        {
            cancellationToken.ThrowIfCancellationRequested();
            (var cids, after) = tracker.RequestConfirmations(state, after, CopyLimits.MaxCids);
            foreach (var batch in cids.Chunk(CopyLimits.MaxCids))
            {
                var confirmed = tracker.Settings.CopyBeforeRelease ? await RequestAsync(batch, cancellationToken) : batch;
                tracker.ReportConfirmed(confirmed);
                count += confirmed.Count;
            }
        }
        while (after is not null);
        return count;
    }

    private async Task<IReadOnlyCollection<Cid>> RequestAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        IEnumerable<Confirmation> confirmations;
        try
        {
            var request = new CheckReleasesRequest { Cids = { cids.Select(cid => cid.ToByteString()) } };
            var deadline = DateTime.UtcNow + tracker.Settings.ConfirmationTtl;
            confirmations = (await consensus.CheckReleasesAsync(request, null, deadline, cancellationToken)).Confirmations;
        }
        catch (RpcException error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            confirmations = Enumerable.Repeat(new Confirmation { Reason = error.Status.Detail }, cids.Length);
        }

        var confirmed = new List<Cid>();
        var now = timeProvider.GetUtcNow();
        foreach (var (cid, confirmation) in cids.Zip(confirmations))
        {
            if (confirmation.Confirmed)
                confirmed.Add(cid);
            else if (now >= _nextWarning && tracker.View(cid).Pin is { } pin && now - pin.Since >= WarningInterval)
                _overdue = (_overdue.Count + 1, cid, confirmation.Reason);
        }

        return confirmed;
    }

    private void WarnIfOverdue()
    {
        if (_overdue.Count == 0)
            return;
        CopyLog.Retaining(logger, _overdue.Count, _overdue.Cid, _overdue.Reason);
        _overdue = default;
        _nextWarning = timeProvider.GetUtcNow() + WarningInterval;
    }
}
