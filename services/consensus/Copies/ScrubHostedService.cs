using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Passes the requests of <see cref="ScrubProtocols"/> to the local tracker and connector.</summary>
public sealed class ScrubHostedService(
    Libp2pHost host, IConsensus consensus, V1.ScrubService.ScrubServiceClient tracker, V1.HealingService.HealingServiceClient connector)
    : IHostedService
{
    private const int MaxStreamsPerPeer = 4;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        host.Handle(ScrubProtocols.Scrub, (stream, ended) => ScrubProtocols.ServeAsync(host, stream, ScrubAsync, ended), MaxStreamsPerPeer);
        host.Handle(ScrubProtocols.Block, (stream, ended) => ScrubProtocols.ServeAsync(host, stream, ReadAsync, ended), MaxStreamsPerPeer);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task<IMessage> ScrubAsync(PeerId caller, byte[] bytes, CancellationToken cancellationToken)
    {
        if (!consensus.IsTrusted(caller))
            return new V1.ScrubResponse { Error = "it does not trust the contacted peer" };
        try
        {
            return await tracker.ScrubAsync(V1.ScrubRequest.Parser.ParseFrom(bytes), cancellationToken: cancellationToken);
        }
        catch (RpcException error)
        {
            return new V1.ScrubResponse { Error = error.Status.Detail };
        }
    }

    private async Task<IMessage> ReadAsync(PeerId caller, byte[] bytes, CancellationToken cancellationToken)
    {
        var request = V1.ReadBlockRequest.Parser.ParseFrom(bytes);

        // An untrusted peer that stores pins fetches from the IPFS daemon anyway, which serves any block by its hash.
        var mayRead = consensus.IsTrusted(caller)
            || (consensus.State.Find(request.Pin.ToCid()) is { } pin && (pin.IsOnAllPeers || (pin.Allocations ?? []).Contains(caller)));
        return mayRead ? await connector.ReadBlockAsync(request, cancellationToken: cancellationToken) : new V1.ReadBlockResponse();
    }
}
