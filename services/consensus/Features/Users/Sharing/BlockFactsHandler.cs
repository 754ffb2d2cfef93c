using Cluster.Consensus.PeerCalls;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Users;

/// <summary>Describes blocks of the local IPFS daemon to a peer that compares two versions. Thread-safe.</summary>
internal sealed class BlockFactsHandler(V1.BlockListService.BlockListServiceClient connector)
{
    public static PeerMethod<V1.BlockList, V1.BlockDescriptions> Method { get; } = new()
    {
        Protocol = "/cluster-micro/block-facts/1.0.0",
        Request = FrameCodec.Of(V1.BlockList.Parser),
        Response = FrameCodec.Of(V1.BlockDescriptions.Parser),
        MaxRequestBytes = 1 << 20,
        MaxStreamsPerPeer = 4,
        Timeout = TimeSpan.FromMinutes(1),
    };

    public async Task<V1.BlockDescriptions> HandleAsync(PeerId caller, V1.BlockList request, CancellationToken cancellationToken) =>
        await connector.DescribeBlocksAsync(request, cancellationToken: cancellationToken);
}
