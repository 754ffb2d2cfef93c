using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker.Tests.Operations;

internal static class CheckExtensions
{
    /// <summary>Begins and completes a hash in one moment.</summary>
    public static bool Verified(this OperationTracker tracker, Cid cid, Verification result, DateTimeOffset now, long bytes = 0) =>
        tracker.Checks.Verified(tracker.Checks.Life.BeginHash(tracker.View(cid).Pin!), result, now, bytes);

    public static void QueueAllSelected(this OperationTrackerFixture peer)
    {
        while (peer.Tracker.Checks.IsSelecting)
            peer.Tracker.Checks.QueueSelected(2, peer.Now);
    }
}
