using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Share;

/// <summary>Hands the chosen pins to the tracker as the repository has room, and stops fetches that outgrow it. Not thread-safe.</summary>
internal sealed class ShareFetcher(PinTracker tracker, State.StateClient state, LocalPeer peer, ILogger logger)
{
    private const int MaxFetches = 256;

    private readonly HashSet<ShareEntry> _running = [];
    private Queue<ShareEntry> _queued = [];

    public bool IsBusy => _queued.Count + _running.Count > 0;

    /// <summary>Queues the chosen pins that the tracker lacks, and watches those that it is fetching, such as after a restart.</summary>
    public void Plan(IEnumerable<ShareEntry> missing, IEnumerable<ShareEntry> fetching)
    {
        _queued = new(missing);
        _running.UnionWith(fetching);
    }

    /// <summary>Forgets the fetches that have ended, and stops those that have passed their stated size by a tenth.</summary>
    public void Watch(TimeSpan now)
    {
        var progress = tracker.GetRunningPins();
        foreach (var pin in _running.ToList())
        {
            var row = tracker.View(pin.Cid).Pin;
            var bytes = Math.Max(row?.Size ?? 0, progress.GetValueOrDefault(pin.Cid)?.Bytes ?? 0);
            if (pin is { Choice: ShareChoice.Taken, Size: > 0 } && bytes - pin.Size > pin.Size / 10)
            {
                // A copy that is complete already is charged as it is, and the next walk decides about it.
                pin.Size = row is { HasCopy: true } ? bytes : Reject(pin);
            }
            else if (row is not { IsAllocated: true })
            {
                // It had no room. The connector's rejection has asked for a garbage collection.
                pin.Postpone(now);
            }

            if (row is not { State: TrackedPinState.PinQueued })
                _running.Remove(pin);
        }
    }

    /// <summary>Starts the next fetches that fit together, and returns the room that is left beside all running ones.</summary>
    /// <param name="room">The budget less the size of the repository, measured after the last <see cref="Watch"/>.</param>
    /// <param name="cancellationToken">Cancels the reading of the records.</param>
    public async Task<long> StartAsync(long room, CancellationToken cancellationToken)
    {
        // The fetch of an update reports no bytes, so only the repository shows that it is too large.
        foreach (var pin in _running.Where(_ => room < 0))
            tracker.StopChosenFetch(pin.Cid);
        if (room < 0)
            return room;
        room = _running.Aggregate(room, static (left, pin) => Math.Max(0, left - Math.Max(0, pin.Size)));

        // A pin that does not seem to fit runs alone. The connector knows how much of it is stored, and rejects it if need be.
        List<ShareEntry> next = [];
        for (var count = _running.Count; count < MaxFetches && _queued.TryPeek(out var pin) && (pin.Size <= room || count == 0); count++)
        {
            next.Add(_queued.Dequeue());
            room -= pin.Size;
        }

        if (next.Count == 0)
            return room;
        var request = new StateGetRequest { Cids = { next.Select(static pin => pin.Cid.ToByteString()) }, Paged = true };
        var records = await state.GetAsync(request, cancellationToken: cancellationToken);
        await tracker.Sequence.WaitAsync(records.Sequence, cancellationToken);

        // Pins that are left out here come again with the next plan.
        if (tracker.TryTakeChosen(records, peer))
            _running.UnionWith(next.SkipLast((int)records.Remaining));
        return room;
    }

    private long Reject(ShareEntry pin)
    {
        ShareLog.SizeFalse(logger, pin.Cid, pin.Size);
        tracker.StopChosenFetch(pin.Cid);
        return ShareEntry.NoSize;
    }
}
