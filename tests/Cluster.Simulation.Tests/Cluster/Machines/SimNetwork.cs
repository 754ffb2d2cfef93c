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

    public BrokenLinks Links { get; } = new(cluster);

    /// <summary>Returns the other peers that a peer can reach now.</summary>
    public IEnumerable<PeerProcess> GetNeighbors(PeerProcess process) =>
        cluster.Machines.Select(machine => machine.Process).OfType<PeerProcess>().Where(other => AreConnected(process, other));

    public PeerProcess? FindNeighbor(PeerProcess process, PeerId peer) =>
        cluster.Machines.Find(machine => machine.Id == peer)?.Process is { } other && AreConnected(process, other) ? other : null;

    /// <summary>Sends gossip to all peers that it can reach. The messages of one link keep their order.</summary>
    public void Broadcast(PeerProcess sender, Action<PeerProcess> receive)
    {
        var others = cluster.Machines.Select(machine => machine.Process).OfType<PeerProcess>();
        foreach (var receiver in others.Where(other => CarriesGossip(sender, other)))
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
        var server = cluster.Machines.Find(machine => machine.Id == peer)?.Process is { } other && Carries(caller, other) ? other : null;
        await TravelAsync(caller, server, isRequest: true, cancellationToken);
        return server!;
    }

    /// <summary>Waits for a response to come back. It can be lost although its request has arrived.</summary>
    public Task TravelAsync(PeerProcess caller, PeerProcess? server, CancellationToken cancellationToken) =>
        TravelAsync(caller, server, isRequest: false, cancellationToken);

    /// <summary>
    /// Waits for a message between a caller and its server. A lost one fails after a timeout, which varies as that of a dial.
    /// </summary>
    private async Task TravelAsync(PeerProcess caller, PeerProcess? server, bool isRequest, CancellationToken cancellationToken)
    {
        if (server is not null)
            await Task.Delay(GetLatency(caller, server), caller.Clock, cancellationToken);
        if (server is not null && (isRequest ? Carries(caller, server) : Carries(server, caller)))
            return;
        await Task.Delay(cluster.Random.Seconds(0.001, cluster.Random.OneIn(2) ? 0.1 : 10), caller.Clock, cancellationToken);
        throw new PeerError(PeerFailure.Unreachable, "the connection failed").ToException();
    }

    public TimeSpan GetLatency(PeerProcess one, PeerProcess other) =>
        one.Machine.IsSlow || other.Machine.IsSlow ? cluster.Random.Seconds(0.1, 2) : cluster.Random.Seconds(0.001, 0.03);

    private static bool AreOnOneSide(PeerProcess one, PeerProcess other) =>
        one != other && one.IsAlive && other.IsAlive && one.Machine.Side == other.Machine.Side;

    private bool AreConnected(PeerProcess one, PeerProcess other) => Carries(one, other) && Carries(other, one);

    private bool Carries(PeerProcess from, PeerProcess to) => AreOnOneSide(from, to) && Links.Carries(from.Machine, to.Machine);

    private bool CarriesGossip(PeerProcess from, PeerProcess to) => AreOnOneSide(from, to) && Links.CarriesGossip(from.Machine, to.Machine);

    private void Introduce(PeerProcess sender, PeerProcess receiver)
    {
        var heads = sender.Raft is null ? sender.Crdt.CurrentHeads() : default;
        var metrics = sender.Monitor.Published;
        Send(sender, receiver, other =>
        {
            other.Monitor.Receive(metrics);
            if (!heads.IsEmpty)
                other.Crdt.HeadsAnnounced(sender.Machine.Id, heads);
        });
    }

    private void Send(PeerProcess sender, PeerProcess receiver, Action<PeerProcess> receive)
    {
        var link = (sender.Machine, receiver.Machine);
        var now = cluster.Scheduler.Now;
        var arrival = now + GetLatency(sender, receiver);
        var previous = _lastArrivals.GetValueOrDefault(link);
        _lastArrivals[link] = arrival = arrival > previous ? arrival : previous + TimeSpan.FromMilliseconds(1);
        cluster.Scheduler.Schedule(arrival - now, () =>
        {
            if (CarriesGossip(sender, receiver))
                receive(receiver);
        });
    }
}
