using Ipld;
using FetchRoute = Cluster.Contracts.V1.FetchRoute;

namespace Cluster.Tracker.Operations;

// Pins without progress: content that cannot be found must not keep other content waiting.
public sealed partial class OperationScheduler
{
    /// <summary>Error of a pin that was ended in favour of others.</summary>
    public const string StalledError = "no part of the content was found for some time, and other pins are waiting; it is tried again later";

    private readonly List<Operation> _stalled = [];
    private DateTimeOffset? _nextStallCheck;

    /// <summary>Returns the progress of the running pins.</summary>
    public Dictionary<Cid, RunningPin> GetRunningPins() => _running.Values
        .Where(o => o is { Kind: OperationType.Pin, Cancelled: false })
        .ToDictionary(o => o.Cid, o => new RunningPin(o.Attempts, o.Bytes, o.Blocks, o.ProgressAt, o.Route));

    /// <summary>The IPFS daemon received content for a pin.</summary>
    public void Progressed(ulong id, DateTimeOffset now, long bytes = 0, long blocks = 0, bool isBatched = false, bool isTakenOver = false)
    {
        if (!_running.TryGetValue(id, out var operation))
            return;
        if (isBatched)
            _batchWindow.Widen();

        // The pins of uploads cost the IPFS daemon nothing if they are taken over at once, so a burst of them is not held back.
        if (isTakenOver)
            _nextBurstStart = now;
        operation.ProgressAt = now;
        operation.Bytes = bytes;
        operation.Blocks = blocks;
        if (!operation.Stalled)
            return;
        // Counts again, although there may be one too many for a moment.
        operation.Stalled = false;
        _stalled.Remove(operation);
        _runningOf[(int)OperationType.Pin]++;
    }

    /// <summary>Notes the way by which the blocks of a running pin arrive.</summary>
    public void SetRoute(ulong id, FetchRoute route)
    {
        if (route == FetchRoute.Unspecified || !_running.TryGetValue(id, out var operation) || operation.Cancelled)
            return;
        operation.Route = route;
        _active.Add(operation);
    }

    private void ScheduleStallCheck(DateTimeOffset now) =>
        _nextStallCheck = QueuedOf(OperationType.Pin) > 0 && _runningOf[(int)OperationType.Pin] > 0 && !IsDaemonAway && !_collectingGarbage
            ? _nextStallCheck ?? now + settings.StallDelay / 2
            : null;

    /// <summary>
    /// Lets others take the place of pins without progress. Those go on searching for their content; when there are too many of them, the oldest is ended.
    /// </summary>
    private void CheckStalls(DateTimeOffset now)
    {
        if (_nextStallCheck is null || now < _nextStallCheck)
            return;
        _nextStallCheck = null;
        foreach (var operation in _running.Values)
        {
            if (operation is not { Kind: OperationType.Pin, Stalled: false, IsBatchOnly: false, Cancelled: false } || now - operation.ProgressAt < settings.StallDelay)
                continue;
            operation.Stalled = true;
            _stalled.Add(operation);
            _runningOf[(int)OperationType.Pin]--;
        }

        for (var excess = _stalled.Count - settings.MaxStalledPins; excess > 0; excess--)
        {
            var oldest = _stalled.Where(o => !o.Cancelled).MinBy(o => o.ProgressAt);
            if (oldest is null)
                return;
            Cancel(oldest, now);
            results.Fail(oldest, StalledError, RequestFailureKind.NoProgress, IsDaemonAway, now);
        }
    }
}
