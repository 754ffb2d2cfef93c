using Cluster.Consensus.PeerCalls;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Sites;

/// <summary>Answers the empty call of the peers of 2.4.0, which would otherwise warn that this peer knows no styles of sites.</summary>
internal static class SiteStylesHandler
{
    public static PeerMethod<V1.Empty, V1.Empty> Method { get; } = new()
    {
        Protocol = "/cluster-micro/site-styles/1.0.0",
        Request = FrameCodec.Of(V1.Empty.Parser),
        Response = FrameCodec.Of(V1.Empty.Parser),
        MaxResponseBytes = 1 << 10,
        MaxStreamsPerPeer = 4,
        Timeout = TimeSpan.FromSeconds(1),
        Access = PeerAccess.Anyone,
    };

    public static Task<V1.Empty> HandleAsync(PeerId caller, V1.Empty request, CancellationToken cancellationToken) =>
        Task.FromResult(request);
}
