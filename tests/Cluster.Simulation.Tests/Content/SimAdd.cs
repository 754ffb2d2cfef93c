using Cluster.Gateway.Adder;
using Cluster.Model;
using Cluster.Tracker.Operations;

namespace Cluster.Simulation.Tests.Content;

/// <summary>An add whose steps the product's <see cref="CopyGoal"/> decides.</summary>
internal sealed class SimAdd(ContentWorld world, ContentPeer gateway, Pin pin, bool isLocal, Action completed)
{
    private readonly CopyGoal _goal =
        CopyGoal.Create(pin.Options.Replication.Minimum, isLocal, isWhole: true, world.Broken != BrokenRule.OneCopyAcknowledges);

    private readonly List<ContentPeer> _pinned = [];
    private readonly List<ContentPeer> _failed = [];
    private int _stored;

    public void Start()
    {
        var destinations = isLocal ? [gateway] : world.Peers.Where(peer => !pin.IsRemoteFor(peer.Id)).ToList();
        var pending = destinations.Count;
        foreach (var peer in destinations)
        {
            world.Within(10, () =>
            {
                Upload(peer);
                if (--pending == 0)
                    world.Within(10, Commit);
            });
        }
    }

    private void Upload(ContentPeer peer)
    {
        if (!gateway.Reaches(peer) || !world.Files[pin.Cid].All(peer.Ipfs.TryPut))
            _failed.Add(peer);
        else if (peer != gateway && world.Random.Next(4) == 0)
            _stored++; // as v1.1.6, which does not pin an upload
        else if (world.Broken == BrokenRule.UploadsAreNotPinned || peer.Ipfs.TryPin(pin.Cid, []))
            _pinned.Add(peer);
    }

    private void Commit()
    {
        var step = _goal.DecideAfterUpload(_pinned.Count, _stored);
        world.Count(step.ToString());
        var allocations = step == AddStep.Substitute
            ? _goal.Substitute(pin.Allocations!, _failed.Select(peer => peer.Id), world.Peers.Select(peer => peer.Id))
            : pin.Allocations;
        if (step == AddStep.Fail || allocations is null)
        {
            _pinned.ForEach(peer => peer.Ipfs.Pins.Remove(pin.Cid));
            return;
        }

        var record = pin with { Allocations = allocations };
        world.Write(gateway, record);
        Continue(step, record, world.Now);
    }

    private void Continue(AddStep step, Pin record, DateTimeOffset committedAt)
    {
        if (step == AddStep.Acknowledge)
            RequireCopies();
        if (step is AddStep.Acknowledge or AddStep.Fail)
        {
            completed();
            return;
        }

        world.Within(10, () =>
        {
            var states = world.Peers.Except(_pinned).Where(peer => !record.IsRemoteFor(peer.Id) && gateway.Reaches(peer))
                .Select(peer => peer.GetState(pin.Cid)).ToList();
            var copies = _pinned.Count + states.Count(state => state == TrackedPinState.Pinned);
            var pending = states.Count(state => state is not (TrackedPinState.Pinned or TrackedPinState.PinError));
            Continue(_goal.DecideAfterStatus(copies, pending, world.Now - committedAt), record, committedAt);
        });
    }

    private void RequireCopies()
    {
        foreach (var peer in world.Peers)
            peer.Ipfs.CollectGarbage();

        // An add promises pins. It does not hash what a disk has damaged.
        var isDamaged = world.DamagedBlocks.Overlaps(world.Files[pin.Cid]);
        var copies = world.Peers.Count(peer => isDamaged ? peer.Ipfs.Pins.Contains(pin.Cid) : peer.Ipfs.HasCopy(pin.Cid));
        var promised = isLocal ? 1 : Math.Max(1, pin.Options.Replication.Minimum);
        world.Require(copies >= promised, $"invariant 2: the add of {pin.Cid} was acknowledged with {copies} of {promised} copies");
    }
}
