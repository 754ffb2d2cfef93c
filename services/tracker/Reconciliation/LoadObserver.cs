using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Grpc.Core;

namespace Cluster.Tracker.Reconciliation;

/// <summary>
/// Accompanies the snapshot of a large pinset. It logs the progress, and lists the IPFS daemon's pins first: those need no queueing.
/// </summary>
public sealed class LoadObserver(PinTracker tracker, PinReconciler reconciler, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>Number of pins or changes from which on reading them takes a noticeable time.</summary>
    internal const ulong MinPins = 10_000;

    private const int MaxListedPins = 16 << 20;

    /// <summary>New pins wait for the listing.</summary>
    private static readonly TimeSpan ListingTimeout = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    private long _loggedAt;

    /// <summary>Handles a message of the watch after the tracker has.</summary>
    public async ValueTask ObserveAsync(StateWatchResponse response, CancellationToken cancellationToken)
    {
        if (tracker.Load is not { Total: >= MinPins } load || (!response.Reset && timeProvider.GetElapsedTime(_loggedAt) < LogInterval))
            return;
        _loggedAt = timeProvider.GetTimestamp();
        TrackerLog.Loading(logger, load.Read, load.Total);

        // No unpin starts during a snapshot, but a running one would outdate the listing.
        if (!response.Reset || tracker.Counts.Unpinning > 0)
            return;
        using var deadline = new Deadline(ListingTimeout, timeProvider, cancellationToken);
        try
        {
            // A part of the listing serves too.
            await reconciler.ListAsync(tracker.Changes.Listed = new PinHashSet(MaxListedPins), null, deadline.Token);
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            TrackerLog.NotListed(logger, (error as RpcException)?.Status.Detail ?? error.Message);
        }
    }
}
