using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Reads a block from the local IPFS daemon for an older or an untrusted peer. Thread-safe.</summary>
public sealed class BlockHandler(IConsensus consensus, V1.HealingService.HealingServiceClient connector)
{
    public static PeerMethod<V1.ReadBlockRequest, V1.ReadBlockResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/block/1.0.0",
        Request = FrameCodec.Of(V1.ReadBlockRequest.Parser),
        Response = FrameCodec.Of(V1.ReadBlockResponse.Parser),

        // This is twice the largest block that IPFS daemons exchange.
        MaxResponseBytes = 4 << 20,
        MaxStreamsPerPeer = 4,
        Access = PeerAccess.Anyone,
    };

    /// <summary>Returns the block. A caller that may not read it gets the same response as for a missing block.</summary>
    public async Task<V1.ReadBlockResponse> HandleAsync(PeerId caller, V1.ReadBlockRequest request, CancellationToken cancellationToken)
    {
        // An untrusted peer that stores pins fetches from the IPFS daemon anyway, which serves any block by its hash.
        var mayRead = consensus.IsTrusted(caller)
            || (consensus.State.Find(request.Pin.ToCid()) is { } pin && (pin.IsOnAllPeers || (pin.Allocations ?? []).Contains(caller)));
        return mayRead ? await connector.ReadBlockAsync(request, cancellationToken: cancellationToken) : new V1.ReadBlockResponse();
    }
}
