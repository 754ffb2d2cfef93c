using Cluster.Model;
using Cluster.Monitor.Metrics;
using Crdt;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests;

/// <summary>
/// One peer: the real cores of the replicated set and the allocator, put together as the services do it,
/// over a simulated disk and network.
/// </summary>
internal sealed partial class SimPeer
{
    private static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RebroadcastInterval = TimeSpan.FromMinutes(1);

    private readonly SimulatedWorld _world;
    private readonly List<Input> _inbox = [];
    private MerkleCrdt _core = null!;
    private MetricStore _metrics = new();
    private Dictionary<string, Pin> _pins = [];
    private Action? _duringNextWrite;
    private bool _busy;
    private int _life;

    public SimPeer(SimulatedWorld world, int number)
    {
        _world = world;
        Number = number;
        Id = PeerId.FromBytes([0, 36, 8, 1, 0x12, 32, .. new byte[28], .. BitConverter.GetBytes(number + (world.Seed * 16))]);
    }

    public int Number { get; }

    public PeerId Id { get; }

    public SimDisk Disk { get; } = new();

    public bool IsUp { get; private set; }

    /// <summary>Whether the peer has failed permanently.</summary>
    public bool IsDead { get; private set; }

    /// <summary>Partition; only peers of the same one are connected.</summary>
    public int Part { get; set; }

    /// <summary>Nodes with acknowledged operations.</summary>
    public HashSet<BlockId> Acknowledged { get; } = [];

    public IReadOnlyDictionary<BlockId, ulong> Heads => _core.Heads;

    public IReadOnlyCollection<BlockId> Missing => _core.Missing;

    public IReadOnlyDictionary<string, Pin> Pins => _pins;

    /// <summary>Whether nothing waits or is being written.</summary>
    public bool IsIdle => !_busy && _inbox.Count == 0;

    private GoTime Clock => GoTime.FromUnix(1_700_000_000 + (long)_world.Now.TotalSeconds, _world.Now.Ticks % TimeSpan.TicksPerSecond * 100);

    public static string KeyOf(int cid) => CidOf(cid).ToDatastoreKey();

    public static Cid CidOf(int number) => Cid.FromBytes([1, 0x55, 0, 4, .. BitConverter.GetBytes(number)]);

    /// <summary>Starts, or starts again after a crash.</summary>
    public void Start()
    {
        IsUp = true;
        _busy = false;
        _duringNextWrite = null;
        _life++;
        _inbox.Clear();
        _fetches.Clear();
        _metrics = new MetricStore();
        Open();
        foreach (var node in Acknowledged)
            _world.Require(MerkleCrdt.IsMerged(Disk.Seen, node), () => $"peer {Number} acknowledged node {node} and lost it");
        _world.Trace($"peer {Number} starts with {_pins.Count} pins, {_core.Heads.Count} heads, {_core.Missing.Count} missing");
        Enqueue(new Input.Repair());
        Later(_world.Between(0, 15), Ping);
        Later(NextRebroadcast(), Rebroadcast);
        ExchangeHeads();
    }

    /// <summary>Crashes the peer; unsynced writes may be lost.</summary>
    public void Crash(bool forGood = false)
    {
        _world.Trace($"peer {Number} crashes{(forGood ? " for good" : "")}");
        IsUp = false;
        IsDead |= forGood;
        _life++;
        _world.Count("crashes");
        _world.Count("unsynced writes lost", Disk.Crash(_world.Random));
        foreach (var node in Acknowledged)
            _world.Require(MerkleCrdt.IsMerged(Disk.Durable, node), () => $"peer {Number} acknowledged node {node} and lost it");
        Open();
    }

    /// <summary>Has something happen while the disk is at the next write: before it is synced, after it was begun.</summary>
    public void DuringNextWrite(Action? action) => _duringNextWrite = action;

    /// <summary>Exchanges heads with all others, as newly connected peers do.</summary>
    public void ExchangeHeads()
    {
        var own = Announced();
        _world.Broadcast(this, to =>
        {
            to.Enqueue(new Input.Heads(Number, own));
            var theirs = to.Announced();
            _world.Send(to, this, back => back.Enqueue(new Input.Heads(to.Number, theirs)));
        });
    }

    /// <summary>A user pins.</summary>
    public void Pin(int cid, ReplicationFactors factors, string name)
    {
        var existing = _pins.GetValueOrDefault(KeyOf(cid));
        if (Allocate(factors, existing) is { } allocations)
            Enqueue(new Input.Put(KeyOf(cid), NewPin(cid, factors, allocations, name)));
    }

    /// <summary>A user unpins.</summary>
    public void Unpin(int cid)
    {
        if (_pins.ContainsKey(KeyOf(cid)))
            Enqueue(new Input.Remove(KeyOf(cid)));
    }

    /// <summary>Returns the heads broadcast of this peer.</summary>
    private byte[] Announced() => HeadsBroadcast.Encode(_core.HeadsToBroadcast);

    private void Later(TimeSpan delay, Action action)
    {
        var life = _life;
        _world.After(delay, () =>
        {
            if (IsUp && _life == life)
                action();
        });
    }

    private TimeSpan NextRebroadcast() => RebroadcastInterval * (0.7 + (0.6 * _world.Random.NextDouble()));

    private void Rebroadcast()
    {
        Enqueue(new Input.Rebroadcast());
        Later(NextRebroadcast(), Rebroadcast);
    }

    private void Open()
    {
        _core = MerkleCrdt.Open(Disk.Seen);
        _pins = MerkleCrdt.All(Disk.Seen).ToDictionary(entry => entry.Key, entry => PinProtobuf.Parse(entry.Value));
    }
}
