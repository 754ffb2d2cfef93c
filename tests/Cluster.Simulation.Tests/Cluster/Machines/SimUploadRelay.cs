using Cluster.Consensus;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Destination = Cluster.Contracts.V1.NetworkPutBlocksResponse.Types.Destination;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Carries the blocks of an upload from the gateway to the connectors of other peers. Every upload fits in one message.</summary>
internal sealed class SimUploadRelay(SimPeerLinks links) : PeerNetwork.PeerNetworkBase
{
    public override async Task PutBlocks(
        IAsyncStreamReader<NetworkPutBlocksRequest> requestStream, IServerStreamWriter<NetworkPutBlocksResponse> responseStream,
        ServerCallContext context)
    {
        var request = await requestStream.ReadAllAsync(context.CancellationToken).SingleAsync();
        await Task.WhenAll(request.Peers.Select(async peer =>
            await responseStream.WriteAsync(new() { Destinations = { await SendAsync(peer, request, context.CancellationToken) } })));
    }

    public override async Task<Empty> AbortUpload(PeerAbortUploadRequest request, ServerCallContext context)
    {
        var abort = new AbortUploadRequest { UploadId = request.UploadId };
        await links.CallAsync(request.Peer.ToPeerId(), server => server.Connector.AbortUpload(abort, context), context.CancellationToken);
        return new();
    }

    private async Task<Destination> SendAsync(ByteString peer, NetworkPutBlocksRequest request, CancellationToken cancellationToken)
    {
        try
        {
            await links.CallAsync(peer.ToPeerId(), ReceiveAsync, cancellationToken);
            return new() { Peer = peer, Written = (uint)request.Blocks.Count, Pinned = true };
        }
        catch (ClusterException error)
        {
            return new() { Peer = peer, Error = new() { Code = (int)StatusCode.Unavailable, Message = error.Message } };
        }

        Task ReceiveAsync(PeerProcess server) => server.Connector.ReceiveAsync(request.Blocks, request.End, cancellationToken);
    }
}
