using Cluster.Model;
using Cluster.Simulation.Tests.Content;
using Cluster.Tracker;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Tests.Operations;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests.Undo;

/// <summary>The product's tracker, which follows the changes of the pinset late, beside a simulated IPFS daemon.</summary>
internal sealed class UndoPeer(ContentWorld world, PeerId id, BrokenUndoRule broken)
{
    private readonly InMemoryPinIndex _index = new();
    private readonly List<(Cid Cid, Pin? Pin)> _changes = [];
    private readonly List<TrackerCommand> _requests = [];
    private OperationTracker? _tracker;

    public PeerId Id => id;

    public SimIpfs Ipfs { get; } = new(world);

    /// <summary>Queues a put or, without a pin, a removal. Like the change log it drops an earlier put.</summary>
    public void Send(Cid cid, Pin? pin)
    {
        _changes.RemoveAll(change => change.Cid == cid && change.Pin is not null);
        _changes.Add((cid, pin));
    }

    public void Kill()
    {
        _tracker = null;
        _requests.Clear();
    }

    /// <summary>Starts the tracker if needed, lets the IPFS daemon respond, and applies the queued changes.</summary>
    public void Step()
    {
        var tracker = _tracker ??= Start();
        _requests.ForEach(request => Execute(tracker, request));
        _requests.Clear();
        tracker.Tick(world.Now);
        foreach (var (cid, pin) in _changes)
        {
            if (pin is null)
                tracker.Untrack(cid, world.Now);
            else
                tracker.Track(new PinsetEntry { Cid = cid, ShouldBePinnedHere = !pin.IsRemoteFor(id), Created = world.Now }, world.Now);
        }

        _changes.Clear();
        tracker.ResumeUnpins(world.Now);
        _requests.AddRange(tracker.DequeueCommands().Where(command => command is not CancelOperation));
    }

    private OperationTracker Start()
    {
        var share = broken == BrokenUndoRule.NoGrace ? 0 : broken == BrokenUndoRule.HalfTheGrace ? 0.5 : 1;
        var tracker = new OperationTracker(_index, new TrackerOptions { UnpinGrace = UndoScenario.Grace * share });
        tracker.HoldUnpins();
        tracker.Load(world.Now);
        tracker.Connected(world.Now);
        foreach (var cid in world.Files.Keys.Where(_ => broken == BrokenUndoRule.RestartEndsGrace))
            tracker.Purge(cid, world.Now);
        return tracker;
    }

    private void Execute(OperationTracker tracker, TrackerCommand request)
    {
        if (request is StartUnpin unpin)
            Ipfs.Pins.Remove(unpin.Cid);

        // Nothing is fetched: each former holder must have kept its own copy.
        if (request is StartPin pin && !Ipfs.TryPin(pin.Pin.Cid, []))
            tracker.Failed(request.Id, "not found", RequestFailureKind.NoProgress, world.Now);
        else
            tracker.Completed(request.Id, world.Now, request is StartCheck check && Ipfs.Pins.Contains(check.Cid));
    }
}
