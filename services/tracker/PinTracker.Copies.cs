using Cluster.Hosting.Workers;
using Cluster.Tracker.Operations;
using Ipld;

namespace Cluster.Tracker;

public sealed partial class PinTracker
{
    private long _retentions;

    /// <summary>Number of items that stay in the IPFS daemon until other copies or later versions are whole.</summary>
    public long RetainedCount => Count(TrackedPinState.Retained) + Count(TrackedPinState.Superseded);

    /// <summary>Signal that further items are retained.</summary>
    internal Signal Retained { get; } = new();

    /// <inheritdoc cref="OperationTracker.RequestConfirmations"/>
    internal (IReadOnlyList<Cid> Cids, Cid? Next) RequestConfirmations(TrackedPinState state, Cid? after, int limit)
    {
        (IReadOnlyList<Cid>, Cid?) page = ([], null);
        ApplyInput(now => page = _core.RequestConfirmations(state, after, limit, now));
        return page;
    }

    /// <inheritdoc cref="OperationTracker.Confirmed"/>
    internal void ReportConfirmed(IReadOnlyCollection<Cid> cids) => ApplyInput(now =>
    {
        foreach (var cid in cids)
            _core.Confirmed(cid, now);
    });

    /// <inheritdoc cref="OperationTracker.ConfirmCopy"/>
    internal CopyStatus ConfirmCopy(Cid cid, bool direct, StopTerms? stop = null)
    {
        var status = CopyStatus.NotPinned;
        ApplyInput(now => status = _core.ConfirmCopy(cid, direct, now, stop));
        return status;
    }

    /// <summary>Ends the grace of removed items, and returns the number that had one.</summary>
    internal int Purge(IReadOnlyCollection<Cid> cids)
    {
        var ended = 0;
        ApplyInput(now => ended = cids.Count(cid => _core.Purge(cid, now)));
        return ended;
    }

    private void SignalRetentions()
    {
        if (_retentions == _core.Retentions)
            return;
        _retentions = _core.Retentions;
        Retained.Set();
    }
}
