using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Grpc.Core;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The contract <c>HolderService</c>.</summary>
public sealed class HolderApiService(ClusterBlockReader blocks, IConsensus consensus, IRemotePeers peers, ConfirmationClient confirmations)
    : V1.HolderService.HolderServiceBase
{
    private static readonly BlockReadOptions Options = new() { SkipsLocal = true, Timeout = TimeSpan.FromSeconds(20) };

    /// <inheritdoc/>
    public override async Task<V1.FindHolderResponse> FindHolder(V1.FindHolderRequest request, ServerCallContext context)
    {
        var (pin, cancellationToken) = (request.Pin.ToCid(), context.CancellationToken);
        var read = await blocks.ReadOneAsync(new(pin, request.Block.ToCid()), Options, cancellationToken);
        var holder = read.Source != default ? read.Source : await FindByStatusAsync(pin, read.Misses, cancellationToken);
        if (holder == default)
            return new();

        // An untrusted peer could name the IPFS daemon of another one, and so have a working connection closed.
        return new() { Daemon = consensus.IsTrusted(holder) ? (await peers.IdAsync(holder, cancellationToken)).Ipfs : new() };
    }

    /// <summary>A peer of v1.1.6 sends no block, so its word that it has the pin must do.</summary>
    private async Task<PeerId> FindByStatusAsync(Cid cid, IReadOnlyList<BlockMiss> misses, CancellationToken cancellationToken)
    {
        if (consensus.State.Find(cid) is not { } pin)
            return default;
        foreach (var miss in misses.Where(miss => miss.Kind == BlockMissKind.Unsupported && !pin.IsRemoteFor(miss.Peer)))
        {
            if (await confirmations.RequestAsync(miss.Peer, [pin], cancellationToken) is [{ Obstacle: null }])
                return miss.Peer;
        }

        return default;
    }
}
