namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The links that lose all messages in one direction. Unlike a partition, they can leave a way through a third machine.</summary>
internal sealed class BrokenLinks(SimCluster cluster)
{
    /// <summary>Gossip takes another way only when the dead connections have timed out, which is after the pings have expired.</summary>
    private static readonly TimeSpan RelayDelay = TimeSpan.FromSeconds(40);

    private readonly Dictionary<(Machine From, Machine To), TimeSpan> _since = [];

    /// <summary>Breaks the links from all machines of one region to those of another, but not the links back.</summary>
    public void Break(string from, string to)
    {
        foreach (var sender in cluster.Machines.Where(machine => machine.Region == from))
        {
            foreach (var receiver in cluster.Machines.Where(machine => machine.Region == to))
                _since[(sender, receiver)] = cluster.Scheduler.Now;
        }
    }

    public void Mend() => _since.Clear();

    public bool Carries(Machine from, Machine to) => !_since.ContainsKey((from, to));

    public bool CarriesBothWays(Machine one, Machine other) => Carries(one, other) && Carries(other, one);

    /// <summary>Returns whether gossip arrives, directly or through a third machine.</summary>
    public bool CarriesGossip(Machine from, Machine to) => !_since.TryGetValue((from, to), out var since)
        || (cluster.Scheduler.Now - since >= RelayDelay && cluster.Machines.Exists(relay =>
            relay != from && relay != to && relay.Process is not null && relay.Side == to.Side
            && Carries(from, relay) && Carries(relay, to)));
}
