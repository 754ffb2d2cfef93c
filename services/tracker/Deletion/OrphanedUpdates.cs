using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Copies;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>
/// Ends a follower's wait for an update that the trusted peers have lost with a disk. Nobody can unpin such an update, so the versions
/// before it would stay for good. They are then left to the deletion rule, like any other removed content.
/// </summary>
internal sealed class OrphanedUpdates(PinTracker tracker, CallInvoker consensus, TimeProvider timeProvider, ILogger logger)
{
    private const int PageSize = 64;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly ReleaseService.ReleaseServiceClient _releases = new(consensus);

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(Interval, timeProvider, cancellationToken);
            foreach (var page in (tracker.Read(static core => core.Deletions.TakeAwaitedUpdates()) ?? []).Chunk(PageSize))
                await CheckAsync(page, cancellationToken);
        }
    }

    private async Task CheckAsync(Cid[] updates, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Interval, timeProvider, cancellationToken);
        try
        {
            var request = new FindOrphanedUpdatesRequest { Cids = { updates.Select(static cid => cid.ToByteString()) } };
            var response = await _releases.FindOrphanedUpdatesAsync(request, cancellationToken: deadline.Token);

            // An update that the trusted peers have removed can be restored for as long as its grace.
            var ended = response.Updates.Where(update => !update.HasRemovedSeconds || tracker.Settings.IsAfterGrace(update.RemovedSeconds));
            foreach (var update in ended)
                tracker.Apply((core, _) => core.Deletions.EndWaitFor(update.Cid.ToCid()));
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            CopyLog.UpdatesNotChecked(logger, error.Message);
        }
    }
}
