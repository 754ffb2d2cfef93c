using System.Runtime.CompilerServices;
using Cluster.Consensus.PeerCalls;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Backup;

/// <summary>Reads blocks from the local IPFS daemon for a peer that is being backed up. Thread-safe.</summary>
internal sealed class StoredBlocksHandler(V1.StoredBlockService.StoredBlockServiceClient connector)
{
    public static PeerMethod<V1.StoredBlocksRequest, V1.StoredBlocks> Method { get; } = new()
    {
        Protocol = "/cluster-micro/blocks/1.0.0",
        Request = FrameCodec.Of(V1.StoredBlocksRequest.Parser),
        Response = FrameCodec.Of(V1.StoredBlocks.Parser),
        MaxRequestBytes = 256 << 10,
        Timeout = TimeSpan.FromSeconds(30),
        MaxStreamsPerPeer = 16,
        IsStreaming = true,
    };

    /// <summary>Streams the stored blocks. Another peer cannot make the IPFS daemon fetch any.</summary>
    public IAsyncEnumerable<V1.StoredBlocks> HandleAsync(
        PeerId caller, V1.StoredBlocksRequest request, CancellationToken cancellationToken) =>
        ReadAsync(new() { Cids = { request.Cids } }, cancellationToken);

    public async IAsyncEnumerable<V1.StoredBlocks> ReadAsync(
        V1.StoredBlocksRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var call = connector.ReadStoredBlocks(request, cancellationToken: cancellationToken);
        await foreach (var blocks in call.ResponseStream.ReadAllAsync(cancellationToken))
            yield return blocks;
    }
}
