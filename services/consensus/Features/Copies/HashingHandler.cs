using Cluster.Consensus.PeerCalls;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Tells a peer that waits for a copy to be hashed whether this peer is making progress. Thread-safe.</summary>
internal sealed class HashingHandler(V1.HashingService.HashingServiceClient connector)
{
    public static PeerMethod<V1.GetHashedBytesRequest, V1.GetHashedBytesResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/hashing/1.0.0",
        Request = FrameCodec.Of(V1.GetHashedBytesRequest.Parser),
        Response = FrameCodec.Of(V1.GetHashedBytesResponse.Parser),
        MaxResponseBytes = 256,
        Timeout = TimeSpan.FromSeconds(5),
        MaxStreamsPerPeer = 8,
        Access = PeerAccess.Holders,
    };

    public async Task<V1.GetHashedBytesResponse> HandleAsync(
        PeerId caller, V1.GetHashedBytesRequest request, CancellationToken cancellationToken) =>
        await connector.GetHashedBytesAsync(request, cancellationToken: cancellationToken);
}
