namespace Cluster.Tracker;

public sealed partial class PinTracker
{
    // Other inputs wait for the lock while a page is handled.
    private const int GracePageSize = 500;

    /// <summary>Ends the grace of the items that were removed first, until their sizes reach a sum or none is left.</summary>
    /// <param name="bytes">The space that is wanted.</param>
    /// <param name="repoSize">The size of the repository. An item without a known size counts as an equal share of it.</param>
    /// <returns>The number of items and the sum of their sizes.</returns>
    internal (long Count, long Bytes) EndOldestGrace(long bytes, long repoSize)
    {
        (long Count, long Bytes) ended = (0, 0);
        long before;
        bool isCommitted;
        do
        {
            before = ended.Count;
            isCommitted = ApplyInput(now =>
            {
                // A tracker that is still catching up unpins nothing, so the grace would be lost without any gain.
                if (_core.UnpinsHeld)
                    return;
                var share = Math.Max(1, repoSize / Math.Max(1, _index.Total));
                foreach (var pin in _index.GetOldestInGrace(GracePageSize))
                {
                    if (ended.Bytes < bytes && _core.Purge(pin.Cid, now))
                        ended = (ended.Count + 1, ended.Bytes + (pin.Size > 0 ? pin.Size : share));
                }
            });
        }
        while (isCommitted && ended.Count > before && ended.Bytes < bytes);
        return ended;
    }
}
