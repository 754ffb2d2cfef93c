using Libp2p;
using Libp2p.Simulation;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The network between the libp2p hosts of a run in Raft mode. Only the protocols of Raft use it.</summary>
internal sealed class SimRaftNetwork(SimCluster cluster)
{
    private readonly InMemoryNetwork _network = new(new SimClock(cluster.Scheduler, static () => TimeSpan.Zero, default), cluster.Seed)
    {
        Conditions = new() { Delay = TimeSpan.FromMilliseconds(1), Jitter = TimeSpan.FromMilliseconds(20) },
    };

    private readonly Dictionary<Machine, InMemoryTransport> _transports = [];
    private readonly Dictionary<PeerId, long> _lastWrites = [];
    private long _numbers;

    /// <summary>The requests of the engines that are on their way, by their numbers.</summary>
    public Dictionary<long, RaftRequest> InFlight { get; } = [];

    /// <summary>Whether an operator is removing a member.</summary>
    public bool IsRemoving { get; set; }

    public long TakeNumber() => ++_numbers;

    public InMemoryTransport GetTransport(Machine machine)
    {
        if (!_transports.TryGetValue(machine, out var transport))
            _transports[machine] = transport = _network.AddHost();
        return transport;
    }

    public Multiaddr GetAddress(Machine machine) => Multiaddr.FromMemory(1_000_000 + (ulong)GetTransport(machine).Host);

    public void OnSidesChanged()
    {
        var cut = cluster.Machines.Where(machine => machine.Side != 0).GroupBy(machine => machine.Side).ToList();
        if (cut.Count == 0)
            _network.Heal();
        else
            _network.Partition([.. cut.Select(side => side.Select(machine => GetTransport(machine).Host).ToArray())]);
    }

    public void OnCommitted(PeerId origin, long index) => _lastWrites[origin] = Math.Max(index, GetLastWrite(origin));

    /// <summary>Returns the index of the last committed write of a peer, which that peer may not have applied yet.</summary>
    public long GetLastWrite(PeerId origin) => _lastWrites.GetValueOrDefault(origin);
}
