using Cluster.Consensus.Copies;
using Cluster.Model;
using Cluster.Tracker;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Tests.Operations;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests.Content;

/// <summary>The product's <see cref="OperationTracker"/> and <see cref="ReleaseRule"/> beside a simulated IPFS daemon.</summary>
internal sealed class ContentPeer(ContentWorld world, int number)
{
    private readonly InMemoryPinIndex _index = new();
    private readonly Dictionary<Cid, int> _versions = [];
    private readonly HashSet<ulong> _running = [];
    private readonly HashSet<Cid> _verified = [];
    private readonly HashSet<Cid> _rottenSinceVerified = [];
    private OperationTracker _tracker = null!;

    public PeerId Id { get; } = PeerId.FromBytes([0, 36, 8, 1, 0x12, 32, .. new byte[31], (byte)number]);

    public SimIpfs Ipfs { get; } = new(world);

    public int Partition { get; set; }

    public bool Reaches(ContentPeer other) => Partition == other.Partition;

    public TrackedPinState GetState(Cid cid) => _tracker.View(cid).State;

    /// <summary>Starts the tracker, or kills it and starts it again.</summary>
    public void Start()
    {
        _running.Clear();
        _tracker = new OperationTracker(_index, new TrackerOptions
        {
            CopyBeforeRelease = world.Broken != BrokenRule.ReleaseAtOnce,
            ReleaseDelay = world.ReleaseDelay,
            ConcurrentPins = 2,
            PinRecoverInterval = TimeSpan.FromMinutes(1),
            MaxSearchDelay = TimeSpan.Zero,
        });
        _tracker.Load(world.Now);
        _tracker.Connected(world.Now);
        Within(1, RequestConfirmations);
    }

    public void Merge(int version)
    {
        var pin = world.Writes[version];
        if (_versions.GetValueOrDefault(pin.Cid, -1) >= version)
            return;
        _versions[pin.Cid] = version;

        // Every other write is an automatic one, which keeps the timestamp.
        var created = version % 2 == 0 ? world.Now : _tracker.View(pin.Cid).Pin?.Created ?? world.Now;
        var entry = new PinsetEntry { Cid = pin.Cid, ShouldBePinnedHere = !pin.IsRemoteFor(Id), Created = created };
        _tracker.Track(entry with { Details = BitConverter.GetBytes(version) }, world.Now);
        SendCommands();
    }

    public void Rot(int block)
    {
        _rottenSinceVerified.UnionWith(_verified.Where(cid => world.Files[cid].Contains(block)));
        Ipfs.Corrupt(block, "blocks rotten");
    }

    /// <summary>Schedules an event that a restart cancels.</summary>
    private void Within(double seconds, Action action)
    {
        var tracker = _tracker;
        world.Within(seconds, () =>
        {
            if (tracker != _tracker)
                return;
            action();
            SendCommands();
        });
    }

    private void SendCommands()
    {
        foreach (var command in _tracker.DequeueCommands())
        {
            if (command is CancelOperation)
                _running.Remove(command.Id);
            else if (_running.Add(command.Id))
                Within(command is StartPin ? 20 : 3, () => Execute(command));
        }
    }

    private void Execute(TrackerCommand command)
    {
        if (!_running.Remove(command.Id))
            return;
        if (command is StartUnpin unpin)
            Release(unpin.Cid);
        if (command is StartPin pin && !Ipfs.TryPin(pin.Pin.Cid, world.Peers.Where(Reaches).Select(peer => peer.Ipfs)))
            _tracker.Failed(command.Id, "not found", RequestFailureKind.NoProgress, world.Now);
        else
            _tracker.Completed(command.Id, world.Now, command is StartCheck check && Ipfs.Pins.Contains(check.Cid));
    }

    private void Release(Cid cid)
    {
        _verified.Remove(cid);
        _rottenSinceVerified.Remove(cid);
        if (!Ipfs.Pins.Remove(cid))
            return;
        world.Count("copies released");
        RequireMinimum();

        // The remaining copies must also survive a power cut that follows.
        world.Within(60, RequireMinimum);

        void RequireMinimum()
        {
            var minimum = world.Writes.Where(pin => pin.Cid == cid && !pin.IsOnAllPeers).Min(pin => pin.Options.Replication.Minimum);
            var copies = world.Peers.Count(peer => peer.Ipfs.HasCopy(cid) || peer._rottenSinceVerified.Contains(cid));
            world.Require(copies >= minimum, $"invariant 1: a release by peer {number} left {copies} of {minimum} copies of {cid}");
        }
    }

    /// <summary>Runs a round. Each peer responds at its own time, and the result arrives later still.</summary>
    private void RequestConfirmations()
    {
        _tracker.Tick(world.Now);
        Pin[] pins = [.. Request().Select(cid => world.Writes[_versions[cid]])];
        var responses = new Dictionary<(Cid, PeerId), PeerConfirmation>();
        var pending = world.Peers.Count;
        foreach (var peer in world.Peers)
        {
            Within(5, () =>
            {
                foreach (var pin in pins.Where(pin => pin.IsAllocatedTo(peer.Id)))
                    responses[(pin.Cid, peer.Id)] = new(string.Empty, Reaches(peer) ? peer.Confirm(pin.Cid) : "unreachable");
                if (--pending == 0)
                    Within(70, Complete);
            });
        }

        IReadOnlyList<Cid> Request() => _tracker.RequestConfirmations(TrackedPinState.Retained, null, 100, world.Now).Cids;

        void Complete()
        {
            if (world.Broken == BrokenRule.LateResponsesCount)
                Request();
            foreach (var pin in pins.Where(pin => ReleaseRule.FindObstacle(pin, Id, "local", peer => responses[(pin.Cid, peer)]) is null))
                _tracker.Confirmed(pin.Cid, world.Now);
            Within(1, RequestConfirmations);
        }
    }

    private string? Confirm(Cid cid)
    {
        if (world.Broken == BrokenRule.RetainedCopiesConfirm && GetState(cid) == TrackedPinState.Retained && _verified.Contains(cid))
            return null;
        var status = _tracker.ConfirmCopy(cid, false, Ipfs.UpSince, world.Now);
        SendCommands();
        world.Count(status.ToString());
        if (status == CopyStatus.Unverified)
        {
            var isWhole = Ipfs.HasCopy(cid);
            if (isWhole)
                _verified.Add(cid);
            var result = new Verification(world.Now, isWhole || world.Broken == BrokenRule.NoVerification ? string.Empty : "corrupt");
            Within(3, () => _tracker.Verified(cid, result, world.Now));
        }

        return status == CopyStatus.Confirmed ? null : status.ToString();
    }
}
