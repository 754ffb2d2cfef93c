using System.Runtime.CompilerServices;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Clients;
using Libp2p;
using Libp2p.Transfers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Reads blocks from the local IPFS daemon for the <see cref="ClusterBlockReader"/> of any peer. Thread-safe.</summary>
internal sealed class StoredBlocksHandler(
    PeerId localPeer,
    IConsensus consensus,
    V1.StoredBlockService.StoredBlockServiceClient connector,
    V1.HealingService.HealingServiceClient healing,
    ConnectorLiveness liveness,
    TimeProvider timeProvider)
{
    public static PeerMethod<V1.StoredBlocksRequest, V1.StoredBlocks> Method { get; } = new()
    {
        Protocol = "/cluster-micro/blocks/1.0.0",
        Request = FrameCodec.Of(V1.StoredBlocksRequest.Parser),
        Response = FrameCodec.Of(V1.StoredBlocks.Parser),
        MaxRequestBytes = 256 << 10,
        Class = TrafficClass.Waiting,
        IsBackground = static request => request.Background || request.Bulk,
        Timeout = TransferWatch.DefaultStuckTimeout,
        MaxStreamsPerPeer = 16,
        IsStreaming = true,
    };

    public static PeerMethod<V1.ReadPathsRequest, V1.ReadPathsResponse> PathsMethod { get; } = new()
    {
        Protocol = "/cluster-micro/paths/1.0.0",
        Request = FrameCodec.Of(V1.ReadPathsRequest.Parser),
        Response = FrameCodec.Of(V1.ReadPathsResponse.Parser),
        MaxResponseBytes = 2 << 20,
        Class = TrafficClass.Waiting,
        MaxStreamsPerPeer = 32,
    };

    /// <summary>Reads one block, for an older or an untrusted peer.</summary>
    public static PeerMethod<V1.ReadBlockRequest, V1.ReadBlockResponse> SingleMethod { get; } = new()
    {
        Protocol = "/cluster-micro/block/1.0.0",
        Request = FrameCodec.Of(V1.ReadBlockRequest.Parser),
        Response = FrameCodec.Of(V1.ReadBlockResponse.Parser),

        // This is twice the largest block that IPFS daemons exchange.
        MaxResponseBytes = 4 << 20,
        Class = TrafficClass.Waiting,
        MaxStreamsPerPeer = 4,
        Access = PeerAccess.Anyone,
    };

    /// <summary>Returns the block. A caller that may not read it gets the same response as for a missing block.</summary>
    public async Task<V1.ReadBlockResponse> HandleSingleAsync(
        PeerId caller, V1.ReadBlockRequest request, CancellationToken cancellationToken)
    {
        // An untrusted peer that stores pins fetches from the IPFS daemon anyway, which serves any block by its hash.
        var mayRead = consensus.IsTrusted(caller)
            || (consensus.State.Find(request.Pin.ToCid()) is { } pin && (pin.IsOnAllPeers || (pin.Allocations ?? []).Contains(caller)));
        return mayRead ? await healing.ReadBlockAsync(request, cancellationToken: cancellationToken) : new V1.ReadBlockResponse();
    }

    public async Task<V1.ReadPathsResponse> HandlePathsAsync(
        PeerId caller, V1.ReadPathsRequest request, CancellationToken cancellationToken) =>
        await connector.ReadPathsAsync(request, cancellationToken: cancellationToken);

    /// <summary>Streams the stored blocks. Only the local peer can ask the IPFS daemon to fetch those that it lacks.</summary>
    public async IAsyncEnumerable<V1.StoredBlocks> HandleAsync(
        PeerId caller, V1.StoredBlocksRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        request.Fetch &= caller == localPeer;
        var messages = liveness.ReadAsync(
            token => connector.ReadStoredBlocks(request, cancellationToken: token), timeProvider, cancellationToken);
        await foreach (var message in messages)
        {
            yield return message;

            // The message for another peer has been encoded by now. A local backup releases its blocks when it has sent them.
            if (caller != localPeer)
                PooledBlocks.Release(message.Blocks);
        }
    }
}
