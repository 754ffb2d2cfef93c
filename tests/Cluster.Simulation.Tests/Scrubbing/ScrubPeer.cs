using Cluster.Connector.Blocks;
using Cluster.Connector.Healing;
using Cluster.Tracker;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Tests.Operations;
using Ipld;
using KuboRpc;

namespace Cluster.Simulation.Tests.Scrubbing;

/// <summary>The state machine of the tracker and the healer of the connector, beside a simulated IPFS daemon.</summary>
internal sealed class ScrubPeer
{
    private static readonly TrackerOptions Options = new() { ScrubInterval = ScrubWorld.ScrubInterval };

    private readonly ScrubWorld _world;
    private readonly InMemoryPinIndex _index = new();
    private readonly Dictionary<Cid, DateTimeOffset> _reportBy = [];
    private readonly HashSet<Cid> _unpinnedByHand = [];
    private OperationTracker _tracker = null!;

    public ScrubPeer(ScrubWorld world)
    {
        _world = world;
        Ipfs = new SimRepository(world);
        Restart();
        foreach (var block in world.Roots.SelectMany(world.GetDag))
            Ipfs.Stored[block] = world.GetBytes(block);
        Ipfs.Pinned.UnionWith(world.Roots);
        world.Roots.ForEach(WriteRecord);
    }

    public SimRepository Ipfs { get; }

    public bool IsWhole => Ipfs.IsTidy && _world.Roots.Except(_unpinnedByHand).All(root => HasCopy(root) && Counts(root));

    public void InjectFault()
    {
        var root = _world.Pick(_world.Roots);
        var block = _world.Pick([.. _world.GetDag(root)]);
        switch (_world.Random.Next(14))
        {
            case < 2:
                Ipfs.Stored.Remove(block);
                break;
            case < 9:
                Ipfs.Stored[block] = _world.Pick<byte[]>([[], [SimRepository.Garbled], [.. _world.GetBytes(block), 0]]);
                break;
            case < 11 when _world.Now - _tracker.View(root).Since < Options.RecentPinAge:
                _world.Events.Add("power cut");
                Ipfs.Stored[block] = [];
                _reportBy[root] = _world.Now;
                if (_world.Broken != BrokenScrubRule.NoChecksAfterRestart)
                    Restart();
                break;
            case 11 when Ipfs.Pinned.Remove(root):
                _unpinnedByHand.Add(root);
                break;
            case 12 when Ipfs.Pinned.Contains(root):
                WriteRecord(root);
                break;
            default:
                Restart();
                break;
        }
    }

    public async Task WorkAsync()
    {
        while (_tracker.Checks.IsSelecting)
            _tracker.Checks.QueueSelected(2, _world.Now);
        foreach (var root in _world.Roots.Where(Ipfs.Pinned.Contains))
            _tracker.Observe(root, IpfsPinStatus.Recursive, _world.Now, _world.Now);
        foreach (var pin in Enum.GetValues<ScrubQueue>().SelectMany(queue => _index.PageScrubQueue(new(queue), 10).TakeWhile(IsDue)))
        {
            if (!pin.IsDamaged || await TryHealAsync(pin.Cid))
                await VerifyAsync(pin.Cid);
        }

        foreach (var pin in Ipfs.Pins)
            await TryHealAsync(pin.Cid);
        foreach (var root in _world.Roots)
        {
            _world.Require(IsKept(root) || _unpinnedByHand.Contains(root), "invariant 4: a pin is gone and not in the journal");
            if (HasCopy(root) || !Counts(root))
                _reportBy.Remove(root);
            else if (!_reportBy.TryAdd(root, _world.Now + ScrubWorld.ScrubInterval))
                _world.Require(_world.Now < _reportBy[root], "invariant 5: a damaged or absent copy still counts");
        }
    }

    private bool IsDue(TrackedPin pin) => ScrubPosition.FromPin(pin)!.Value.GetDelay(Options.ScrubInterval, _world.Now) <= TimeSpan.Zero;

    private bool IsKept(Cid root) => Ipfs.Pinned.Contains(root) || Ipfs.Pins.Any(pin => pin.Cid == root);

    private bool HasCopy(Cid root) => IsKept(root) && _world.GetDag(root).All(Ipfs.IsGood);

    private bool Counts(Cid root) => _tracker.View(root).State == TrackedPinState.Pinned;

    private void Restart()
    {
        _tracker = new OperationTracker(_index, Options);
        _tracker.Load(_world.Now);
        _tracker.Scheduler.Connected(_world.Now);
    }

    private void WriteRecord(Cid root)
    {
        _tracker.Track(new PinsetEntry { Cid = root, ShouldBePinnedHere = true, Created = _world.Now }, _world.Now);
        foreach (var command in _tracker.Scheduler.DequeueCommands())
            _tracker.Scheduler.Completed(command.Id, _world.Now);
    }

    private async Task VerifyAsync(Cid root)
    {
        var damage = await new DamageWalker(Ipfs, root, direct: false).FindNextAsync(default);
        if (_world.Broken == BrokenScrubRule.RootsAreNotHashed && damage == new BlockDamage(root, IsMissing: false))
            damage = null;
        var hash = _tracker.Checks.Life.BeginHash(_tracker.View(root).Pin!);
        _tracker.Checks.Verified(hash, new Verification(_world.Now, damage?.ToString() ?? string.Empty), _world.Now);
        if (!IsKept(root) && _world.Broken != BrokenScrubRule.LostPinsCount)
            _tracker.Observe(root, IpfsPinStatus.Unpinned, _world.Now, _world.Now);
    }

    private async Task<bool> TryHealAsync(Cid root)
    {
        Ipfs.BeginHealing();
        using var pins = new PinSuspender(Ipfs, Ipfs);
        using var healer = new ContentHealer(Ipfs, pins, (block, _, _) => Task.FromResult(Fetch(block)));
        try
        {
            _world.Events.Add(await healer.HealAsync(root, direct: false, default) is null ? "healed" : "not healed");
            return true;
        }
        catch (KuboUnreachableException)
        {
            _world.Events.Add("crash");
            if (_world.Broken == BrokenScrubRule.JournalIsLost)
                Ipfs.Pins = [];
            return false;
        }
    }

    private byte[]? Fetch(Cid block)
    {
        var reachable = _world.Peers.Where(peer => peer != this && !_world.Happens(4));
        var source = reachable.FirstOrDefault(peer => peer.Ipfs.IsGood(block) || _world.Broken == BrokenScrubRule.SourcesAreNotHashed);
        if (source?.Ipfs.IsGood(block) == true)
            Ipfs.Supplied.Add(block);
        return source?.Ipfs.Stored.GetValueOrDefault(block);
    }
}
