using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The contract <c>ClusterScrubService</c>.</summary>
public sealed class ClusterScrubApiService(IPeerCalls calls, IConsensus consensus, ClusterBlockReader blocks, IClusterDagReader dags)
    : V1.ClusterScrubService.ClusterScrubServiceBase
{
    /// <summary>Occurs for each peer that has queued requested checks. The CID is undefined for all copies.</summary>
    public event Action<PeerId, Ipld.Cid>? Started;

    /// <inheritdoc/>
    public override async Task<V1.ScrubPeersResponse> ScrubPeers(V1.ScrubPeersRequest request, ServerCallContext context)
    {
        var scrub = request.Scrub ?? new V1.ScrubRequest();
        var pin = scrub.Cid.IsEmpty ? null : consensus.State.Find(scrub.Cid.ToCid())
            ?? throw new ClusterException(
                ClusterErrorKind.NotFound, ErrorCause.NotPinned, $"{scrub.Cid.ToCid()} is not part of the pinset");
        IReadOnlyList<PeerId> peers = !request.Peer.IsEmpty ? [request.Peer.ToPeerId()]
            : pin?.Allocations is { Count: > 0 } allocations ? allocations
            : await consensus.PeersAsync(context.CancellationToken);
        var items = await Task.WhenAll(peers.Distinct().Select(async peer => new V1.ScrubPeersResponse.Types.Item
        {
            Peer = peer.ToByteString(),
            Progress = await ScrubAsync(peer, scrub, context.CancellationToken),
        }));
        foreach (var item in items.Where(item => scrub.Start && item.Progress.Error.Length == 0))
            Started?.Invoke(item.Peer.ToPeerId(), scrub.Cid.ToOptionalCid());
        return new V1.ScrubPeersResponse { Items = { items } };
    }

    /// <inheritdoc/>
    public override async Task<V1.FetchBlockResponse> FetchBlock(V1.FetchBlockRequest request, ServerCallContext context)
    {
        var block = request.Block ?? new V1.ReadBlockRequest();
        var wanted = new WantedBlock(block.Pin.ToCid(), block.Cid.ToCid());
        var read = await blocks.ReadOneAsync(wanted, new() { SkipsLocal = true, IsBackground = true }, context.CancellationToken);
        return read.Outcome == BlockOutcome.Found ? new() { Data = read.Data } : new();
    }

    internal async Task<V1.ScrubResponse> ScrubAsync(PeerId peer, V1.ScrubRequest request, CancellationToken cancellationToken)
    {
        if (request.Cid.IsEmpty || consensus.State.Find(request.Cid.ToCid()) is not { Type: Model.PinType.Meta } root)
            return await CallAsync(peer, request, cancellationToken);
        var sum = new V1.ScrubResponse();
        foreach (var shard in await dags.ReadShardsAsync(consensus.State, root.Reference, cancellationToken))
        {
            if (sum.Error.Length > 0 || consensus.State.Find(shard) is not { } pin || !(pin.IsOnAllPeers || pin.IsAllocatedTo(peer)))
                continue;
            var progress = await CallAsync(peer, new() { Cid = shard.ToByteString(), Start = request.Start }, cancellationToken);
            sum = ShardedCopies.Add(sum, progress);
        }

        return sum;
    }

    private async Task<V1.ScrubResponse> CallAsync(PeerId peer, V1.ScrubRequest request, CancellationToken cancellationToken)
    {
        var result = await calls.CallAsync(peer, ScrubHandler.Method, request, cancellationToken);
        return result.Succeeded ? result.Value : new() { Error = result.Error.Message };
    }
}
