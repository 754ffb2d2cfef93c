using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Reconciliation;
using Grpc.Core;

namespace Cluster.Tracker.Pinset;

/// <summary>Watches the pinset from the last handled change.</summary>
public sealed class StateWatcher(
    PinTracker tracker, Contracts.V1.State.StateClient client, LocalPeer peer, TimeProvider time, ILogger logger)
{
    private readonly TaskCompletionSource _caughtUp = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when everything that was there at the start has been handled once.</summary>
    public Task InitialSyncCompleted => _caughtUp.Task;

    /// <summary>Raised after a snapshot with items that have to be compared with the IPFS daemon.</summary>
    public event Action? ReconciliationRequested;

    /// <summary>Gets each handled message; the next one waits for it.</summary>
    public LoadObserver? Observer { get; init; }

    /// <summary>Changes of the pinset have been handled.</summary>
    public event Action? Handled;

    public Task RunAsync(CancellationToken cancellationToken) => StreamReconnector.RunAsync(async (connected, cancellation) =>
    {
        // Changes could not be stored.
        await tracker.DiskSpaceAvailable.WaitAsync(cancellation);
        var position = tracker.Position;
        using var call = client.Watch(tracker.Changes.CreateWatchRequest(peer.Id.Span), cancellationToken: cancellation);
        var first = true;
        while (await call.ResponseStream.MoveNext(cancellation))
        {
            if (first)
            {
                connected();
                TrackerLog.Watching(logger, position.Sequence);
            }

            var snapshotDone = tracker.Changes.Apply(call.ResponseStream.Current, first, peer.Id.Span);
            first = false;
            if (Observer is not null)
                await Observer.ObserveAsync(call.ResponseStream.Current, cancellation);
            if (snapshotDone)
                LogSnapshot();
            if (!tracker.InSnapshot)
                _caughtUp.TrySetResult();
            Handled?.Invoke();
        }
    }, e => TrackerLog.WatchEnded(logger, e), time, cancellationToken);

    private void LogSnapshot()
    {
        var lost = tracker.Count(TrackedPinState.UnexpectedlyUnpinned);
        TrackerLog.SnapshotDone(logger, tracker.Total, lost);
        if (lost > 0)
            ReconciliationRequested?.Invoke();
    }
}
