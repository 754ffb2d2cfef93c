using System.Runtime.CompilerServices;
using Cluster.Consensus.PeerCalls;
using Grpc.Core;
using Libp2p;
using Libp2p.Transfers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Deltas;

/// <summary>Lists the blocks of a base or a piece in the local IPFS daemon, for the peer that receives an upload. Thread-safe.</summary>
internal sealed class BlockListHandler(V1.BlockListService.BlockListServiceClient connector)
{
    public static PeerMethod<V1.BlockListRequest, V1.BlockList> Method { get; } = new()
    {
        Protocol = "/cluster-micro/block-lists/1.0.0",
        Request = FrameCodec.Of(V1.BlockListRequest.Parser),
        Response = FrameCodec.Of(V1.BlockList.Parser),
        Class = TrafficClass.Waiting,
        Timeout = TimeSpan.FromSeconds(30),
        MaxStreamsPerPeer = 16,
        IsStreaming = true,
    };

    public async IAsyncEnumerable<V1.BlockList> HandleAsync(
        PeerId caller, V1.BlockListRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (request.Root.IsEmpty)
            yield break;
        using var call = connector.ListBlocks(request, cancellationToken: cancellationToken);
        await foreach (var page in call.ResponseStream.ReadAllAsync(cancellationToken))
            yield return page;
    }
}
