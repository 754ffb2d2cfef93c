using Cluster.Contracts.V1;
using Cluster.Tracker;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Services;
using Cluster.Tracker.Tests.Operations;
using Ipld;
using Libp2p;
using Pin = Cluster.Model.Pin;

namespace Cluster.Simulation.Tests.Counting;

/// <summary>The product's tracker and the mapping of its report, beside a set of pins. Peer 0 lists as v1.1.6 does.</summary>
internal sealed class CountingPeer(int number, BrokenCountingRule broken)
{
    private readonly InMemoryPinIndex _index = new();
    private readonly List<TrackerCommand> _running = [];
    private readonly HashSet<Cid> _pins = [];
    private readonly SortedSet<Cid> _known = [];
    private OperationTracker? _tracker;
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;
    private int _position;

    public PeerId Id { get; } = PeerId.FromBytes([0, 36, 8, 1, 0x12, 32, .. new byte[31], (byte)number]);

    public bool IsUp { get; set; } = true;

    /// <summary>The content that the peer can serve.</summary>
    public IEnumerable<Cid> Pins => _pins.Where(_ => IsUp);

    private OperationTracker Core => _tracker ??= Start();

    public void Restart() => _tracker = Start();

    public void Merge(IReadOnlyList<Pin> writes)
    {
        for (; IsUp && _position < writes.Count; _position++)
        {
            var pin = writes[_position];
            _known.Add(pin.Cid);
            Core.Track(new PinsetEntry { Cid = pin.Cid, ShouldBePinnedHere = !pin.IsRemoteFor(Id), Created = _now }, _now);
        }
    }

    /// <summary>Lets time pass and completes the oldest request to the IPFS daemon.</summary>
    public void Execute(bool isFull)
    {
        Core.Tick(_now += TimeSpan.FromSeconds(20));
        foreach (var sent in Core.DequeueCommands())
        {
            _running.RemoveAll(running => running.Id == sent.Id);
            if (sent is not CancelOperation)
                _running.Add(sent);
        }

        if (_running is not [var command, ..])
            return;
        _running.RemoveAt(0);
        if (isFull)
        {
            Core.Failed(command.Id, "no progress", RequestFailureKind.NoProgress, _now);
            return;
        }

        if (command is StartPin pin)
            _pins.Add(pin.Pin.Cid);
        if (command is StartUnpin unpin)
            _pins.Remove(unpin.Cid);
        Core.Completed(command.Id, _now, command is StartCheck check && _pins.Contains(check.Cid));
    }

    /// <summary>The IPFS daemon returns with an empty repository, and the tracker compares its index before it reports.</summary>
    public void Wipe()
    {
        _pins.Clear();
        foreach (var cid in _known.Where(_ => broken != BrokenCountingRule.NoComparison))
            Core.Observe(cid, IpfsPinStatus.Unpinned, _now, _now);
    }

    /// <summary>Ends all faults and completes all work.</summary>
    public void Restore(IReadOnlyList<Pin> writes)
    {
        IsUp = true;
        Merge(writes);
        foreach (var cid in _known)
            Core.Recover(cid, _now);
        for (var step = 0; step < 60; step++)
            Execute(isFull: false);
    }

    public IEnumerable<ReportCopiesResponse> Report(int position)
    {
        var presence = !IsUp && broken != BrokenCountingRule.DeadDaemonsCount ? PeerPresence.IpfsDown
            : number == 0 ? PeerPresence.Legacy
            : _position < position && broken != BrokenCountingRule.LaggingPeersCount ? PeerPresence.Lagging
            : PeerPresence.Present;
        yield return new() { Header = new() { Presence = presence } };
        foreach (var row in _known.Select(cid => Core.View(cid).Pin).OfType<TrackedPin>())
        {
            if (number == 0 ? row.State == TrackedPinState.Pinned : CopyReportMapper.Exceptions.Contains(row.State))
                yield return new() { Copies = { CopyReportMapper.ToMessage(row, TimeSpan.Zero, _now)! } };
        }

        yield return new() { Complete = true };
    }

    private OperationTracker Start()
    {
        _running.Clear();
        var tracker = new OperationTracker(_index, new TrackerOptions { CopyBeforeRelease = number != 0, MaxSearchDelay = TimeSpan.Zero });
        tracker.Load(_now);
        tracker.Connected(_now);
        return tracker;
    }
}
