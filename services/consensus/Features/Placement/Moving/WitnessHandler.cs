using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>Tells a coordinator which of the peers that it misses are connected to this one and send pings. Thread-safe.</summary>
public sealed class WitnessHandler(IPeerCalls calls, PlacementReader placement)
{
    public static PeerMethod<V1.WitnessedPeers, V1.WitnessedPeers> Method { get; } = new()
    {
        Protocol = "/cluster-micro/witness/1.0.0",
        Request = FrameCodec.Of(V1.WitnessedPeers.Parser),
        Response = FrameCodec.Of(V1.WitnessedPeers.Parser),
        MaxRequestBytes = 1 << 20,
        MaxResponseBytes = 1 << 20,
        Timeout = TimeSpan.FromSeconds(5),
        MaxStreamsPerPeer = 4,
    };

    public Task<V1.WitnessedPeers> HandleAsync(PeerId caller, V1.WitnessedPeers request, CancellationToken cancellationToken)
    {
        var reached = placement.GetLivePeers().Where(peer => peer == calls.LocalPeer || calls.IsConnected(peer));
        var named = request.Peers.Intersect(reached.Select(static peer => peer.ToByteString()));
        return Task.FromResult(new V1.WitnessedPeers { Peers = { named } });
    }
}
