using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Operations;

/// <summary>The handlers of <see cref="PeerService"/>.</summary>
internal sealed class PeerApi(ServiceClients clients, PeerDirectory directory) : PeerService.PeerServiceBase
{
    private static readonly TimeSpan DetailsTimeout = TimeSpan.FromSeconds(5);

    public ApiService Service => new(PeerService.Descriptor, binder => PeerService.BindService(binder, this));

    public override async Task<ListPeersResponse> ListPeers(ListPeersRequest request, ServerCallContext context) =>
        new() { Peers = { (await directory.ReadAsync(context.CancellationToken)).Peers } };

    public override async Task<ListPeerNamesResponse> ListPeerNames(ListPeerNamesRequest request, ServerCallContext context)
    {
        var names = await clients.SendAsync(clients.Census.ListPeerNamesAsync, new V1.ListPeerNamesRequest(), context.CancellationToken);
        return new() { Peers = { names.Peers.Select(peer => peer.ToApi()) } };
    }

    public override async Task<GetPeerResponse> GetPeer(GetPeerRequest request, ServerCallContext context)
    {
        var target = new V1.PeerRequest { Peer = ApiFields.ParsePeer(request.Peer, "peer") };
        var id = ApiFields.FormatPeer(target.Peer);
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
        var removal = new V1.PeerRemoveRequest { Peer = ApiFields.ParsePeer(request.Peer, "peer"), Force = request.Force };
        await clients.UnaryAsync(
            "PeerRemove",
            options => clients.Cluster.PeerRemoveAsync(removal, options),
            Rest.PeerEndpoints.RemovalTimeout,
            context.CancellationToken);
        return new();
    }

    private async Task DescribeAsync(GetPeerResponse response, V1.PeerRequest target, Peer[] peers, CancellationToken cancellationToken)
    {
        var info = await clients.UnaryAsync("Id", options => clients.Network.IdAsync(target, options), DetailsTimeout, cancellationToken);
        response.Version = info.Version;
        response.Addresses.Add(info.Addresses.Select(address => address.ToMultiaddr().ToString()));
        response.IpfsAddresses.Add(info.Ipfs?.Addresses ?? []);
        response.KnownPeers.Add(info.ClusterPeers.Where(peer => peer != target.Peer).Select(ApiFields.FormatPeer));
        if (response.Error.Length > 0)
            return;
        var swarm = await clients.UnaryAsync(
            "SwarmPeers", options => clients.Network.SwarmPeersAsync(target, options), DetailsTimeout, cancellationToken);
        response.IpfsConnectedPeers.Add(peers.Where(peer => swarm.Peers.Contains(peer.IpfsId)).Select(peer => peer.Id));
    }
}
