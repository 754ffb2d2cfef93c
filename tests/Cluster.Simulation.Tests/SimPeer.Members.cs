using Cluster.Consensus.Allocation;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests;

internal sealed partial class SimPeer
{
    private static readonly string[] AllocateBy = ["freespace"];

    private void Ping()
    {
        var expire = Clock.UnixNanoseconds + ((long)PingInterval.TotalSeconds * 2 * 1_000_000_000);
        Metric[] metrics =
        [
            new() { Name = "ping", Peer = Id, Valid = true, Expire = expire },
            new() { Name = "freespace", Peer = Id, Valid = true, Expire = expire, Weight = 1 + Number },
        ];
        Receive(metrics);
        _world.Broadcast(this, to => to.Receive(metrics));
        Later(PingInterval, Ping);
    }

    private void Receive(Metric[] metrics)
    {
        foreach (var metric in metrics)
        {
            // A late one must not bring back what a newer one replaced.
            if (_metrics.Newest(metric.Name, metric.Peer) is { } newest && newest.Expire >= metric.Expire)
                continue;
            _metrics.Add(metric);
        }
    }

    private IReadOnlyList<PeerId>? Allocate(ReplicationFactors factors, Pin? existing)
    {
        var request = new AllocationRequest(factors) { Current = existing?.Allocations ?? [] };
        try
        {
            return factors.IsAllPeers
                ? []
                : Allocator.Allocate(request, PeerMetrics.Create(_metrics.LatestValid("freespace", Clock), AllocateBy, Clock), _world.Random);
        }
        catch (AllocationException)
        {
            _world.Count("allocations refused");
            return null; // refused, or left as it is
        }
    }

    private Pin NewPin(int cid, ReplicationFactors factors, IReadOnlyList<PeerId> allocations, string name) => new()
    {
        Cid = CidOf(cid),
        Type = PinType.Data,
        MaxDepth = -1,
        Allocations = allocations,
        Timestamp = Clock,
        Options = new PinOptions { Replication = factors, Name = name },
    };
}
