using Cluster.Consensus.Clients;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Peerset;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Cluster.Consensus.Figures;

/// <summary>The handlers of <see cref="PeerService"/>.</summary>
internal sealed class PeerApiService(
    PeerDirectory directory, CopyQueries copies, PeersetService peerset, LocalPeer local, IRemotePeers remote, IIpfsConnector daemon,
    ApiSteps steps)
    : PeerService.PeerServiceBase
{
    private static readonly TimeSpan DetailsTimeout = TimeSpan.FromSeconds(5);

    public override async Task<ListPeersResponse> ListPeers(ListPeersRequest request, ServerCallContext context) =>
        new() { Peers = { (await directory.ReadAsync(context.CancellationToken)).Peers } };

    public override async Task<ListPeerNamesResponse> ListPeerNames(ListPeerNamesRequest request, ServerCallContext context)
    {
        var names = await copies.ListPeerNamesAsync(context.CancellationToken);
        return new() { Peers = { names.Select(peer => peer.ToApi()) } };
    }

    public override async Task<GetPeerResponse> GetPeer(GetPeerRequest request, ServerCallContext context)
    {
        var target = ApiFields.ParsePeer(request.Peer, "peer");
        var id = ApiFields.FormatPeer(target);
        var (peers, _, _) = await directory.ReadAsync(context.CancellationToken);
        var found = Array.Find(peers, peer => peer.Id == id)
            ?? throw ApiStatus.Create(StatusCode.NotFound, ErrorCause.Unspecified, $"{id} is not a peer of this cluster");
        var response = new GetPeerResponse { Peer = found, Error = found.Error, ErrorCause = found.ErrorCause };
        try
        {
            if (found.State != PeerState.Unreachable)
                await DescribeAsync(response, target, peers, context.CancellationToken);
        }
        catch (RpcException error) when (!context.CancellationToken.IsCancellationRequested)
        {
            (response.Error, response.ErrorCause) = (error.Status.Detail, error.GetCause().ToName());
        }

        return response;
    }

    public override async Task<Empty> RemovePeer(RemovePeerRequest request, ServerCallContext context)
    {
        await peerset.RemoveAsync(ApiFields.ParsePeer(request.Peer, "peer").ToPeerId(), context.CancellationToken, request.Force);
        return new();
    }

    private async Task DescribeAsync(GetPeerResponse response, ByteString target, Peer[] peers, CancellationToken cancellationToken)
    {
        var id = target.ToPeerId();
        var info = await steps.RunAsync(
            "Id",
            DetailsTimeout,
            async token => id == local.Id ? await local.DescribeAsync(token) : await remote.IdAsync(id, token),
            cancellationToken);
        response.Version = info.Version;
        response.Addresses.Add(info.Addresses.Select(address => address.ToMultiaddr().ToString()));
        response.IpfsAddresses.Add(info.Ipfs?.Addresses ?? []);
        response.KnownPeers.Add(info.ClusterPeers.Where(peer => peer != target).Select(ApiFields.FormatPeer));
        if (response.Error.Length > 0)
            return;
        var ipfs = id == local.Id ? daemon : remote.DaemonOf(id);
        var swarm = await steps.RunAsync("SwarmPeers", DetailsTimeout, token => ipfs.SwarmPeersAsync(token).AsTask(), cancellationToken);
        response.IpfsConnectedPeers.Add(peers.Where(peer => swarm.Contains(peer.IpfsId)).Select(peer => peer.Id));
    }
}
