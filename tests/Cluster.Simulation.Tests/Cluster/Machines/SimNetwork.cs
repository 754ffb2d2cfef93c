using Cluster.Consensus.PeerCalls;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The links between the peers. A message is lost if either end is killed or cut off before it arrives.</summary>
internal sealed class SimNetwork(SimCluster cluster)
{
    private readonly Dictionary<(Machine From, Machine To), TimeSpan> _lastArrivals = [];

    /// <summary>Counts what the peers receive, in a run that measures that.</summary>
    public TrafficMeter? Traffic { get; set; }

    /// <summary>Whether every announcement arrives. A script sets this if a lost one would hide the race that it plays.</summary>
    public bool IsGossipReliable { get; set; }

    /// <summary>Selects the machines whose announcements are all lost.</summary>
    public Predicate<Machine>? LosesAnnouncements { get; set; }

    /// <summary>The machines that are cut off; null without a partition. Each partition has an array of its own.</summary>
    public Machine[]? Cut { get; set; }

    /// <summary>Returns the other peers that a peer can reach now.</summary>
    public IEnumerable<PeerProcess> GetNeighbors(PeerProcess process) =>
        cluster.Machines.Select(machine => machine.Process).OfType<PeerProcess>().Where(other => AreConnected(process, other));

    public PeerProcess? FindNeighbor(PeerProcess process, PeerId peer) =>
        cluster.Machines.Find(machine => machine.Id == peer)?.Process is { } other && AreConnected(process, other) ? other : null;

    /// <summary>Sends gossip to all neighbors. The messages of one link keep their order.</summary>
    public void Broadcast(PeerProcess sender, Action<PeerProcess> receive)
    {
        foreach (var receiver in GetNeighbors(sender))
            Send(sender, receiver, receive);
    }

    /// <summary>Exchanges heads and metrics between a machine and its neighbors, as peers do when they connect.</summary>
    public void Greet(Machine machine)
    {
        if (machine.Process is not { } process)
            return;
        foreach (var other in GetNeighbors(process))
        {
            Introduce(process, other);
            Introduce(other, process);
        }
    }

    /// <summary>Waits for a request to arrive at a peer, and returns that peer.</summary>
    public async Task<PeerProcess> RequestAsync(PeerProcess caller, PeerId peer, CancellationToken cancellationToken)
    {
        var server = FindNeighbor(caller, peer);
        await TravelAsync(caller, server, cancellationToken);
        return server!;
    }

    /// <summary>
    /// Waits for a message between a caller and its server. A lost one fails after a timeout, which varies as that of a dial.
    /// </summary>
    public async Task TravelAsync(PeerProcess caller, PeerProcess? server, CancellationToken cancellationToken)
    {
        if (server is not null)
            await Task.Delay(GetLatency(caller, server), caller.Clock, cancellationToken);
        if (server is not null && AreConnected(caller, server))
            return;
        await Task.Delay(cluster.Random.Seconds(0.001, cluster.Random.OneIn(2) ? 0.1 : 10), caller.Clock, cancellationToken);
        throw new PeerError(PeerFailure.Unreachable, "the connection failed").ToException();
    }

    public TimeSpan GetLatency(PeerProcess one, PeerProcess other) =>
        one.Machine.IsSlow || other.Machine.IsSlow ? cluster.Random.Seconds(0.1, 2) : cluster.Random.Seconds(0.001, 0.03);

    private static bool AreConnected(PeerProcess one, PeerProcess other) =>
        one != other && one.IsAlive && other.IsAlive && one.Machine.Side == other.Machine.Side;

    private void Introduce(PeerProcess sender, PeerProcess receiver)
    {
        var (heads, metrics) = (sender.Raft is null ? sender.Crdt.CurrentHeads() : default, sender.Monitor.Published);
        Send(sender, receiver, other =>
        {
            other.Monitor.Receive(metrics);
            if (!heads.IsEmpty)
                other.Crdt.HeadsAnnounced(sender.Machine.Id, heads);
        });
    }

    private void Send(PeerProcess sender, PeerProcess receiver, Action<PeerProcess> receive)
    {
        var (link, now) = ((sender.Machine, receiver.Machine), cluster.Scheduler.Now);
        var (arrival, previous) = (now + GetLatency(sender, receiver), _lastArrivals.GetValueOrDefault(link));
        _lastArrivals[link] = arrival = arrival > previous ? arrival : previous + TimeSpan.FromMilliseconds(1);
        cluster.Scheduler.Schedule(arrival - now, () =>
        {
            if (AreConnected(sender, receiver))
                receive(receiver);
        });
    }
}
