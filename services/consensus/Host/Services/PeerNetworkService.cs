using Cluster.Consensus.Clients;
using Cluster.Consensus.Peering;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Implements <c>ipfscluster.v1.PeerNetwork</c>: metric gossip, calls to other peers, connections to them.</summary>
[BindServiceMethod(typeof(PeerNetworkBinding), nameof(PeerNetworkBinding.BindService))]
public class PeerNetworkService(
    LocalPeer self, PeeringManager peering, IPinTracker tracker, IIpfsConnector daemon, IRemotePeers remote, IConsensus consensus,
    ClusterOptions options, IHostApplicationLifetime lifetime, ILoggerFactory loggers)
    : V1.PeerNetwork.PeerNetworkBase
{
    private readonly UploadRelay _uploads = new(
        peer => peer == self.Id ? daemon : remote.DaemonOf(peer), new TrustPolicy(consensus, options).CountsCopiesOf, TimeProvider.System,
        loggers.CreateLogger("cluster"));

    /// <summary>See the contract.</summary>
    public override Task<V1.Empty> PublishMetrics(V1.NetworkMetrics request, ServerCallContext context)
    {
        // Converted first: an invalid metric rejects the whole request.
        peering.Metrics.Publish([.. request.Metrics.Select(MetricMapper.ToModel)]);
        return Task.FromResult(new V1.Empty());
    }

    /// <summary>See the contract.</summary>
    public override Task ReceiveMetrics(V1.Empty request, IServerStreamWriter<V1.NetworkMetrics> responseStream, ServerCallContext context) =>
        lifetime.RunUntilStoppingAsync(context, async token =>
        {
            using var reader = peering.Metrics.Read();
            await foreach (var metrics in reader.Batches.ReadAllAsync(token))
            {
                var message = new V1.NetworkMetrics();
                message.Metrics.Add(metrics.Select(MetricMapper.ToMessage));
                await responseStream.WriteAsync(message, token);
            }
        });

    /// <summary>See the contract.</summary>
    public override Task<V1.PinInfo> TrackerStatus(V1.PeerTrackerStatusRequest request, ServerCallContext context) =>
        TrackerOf(request.Peer).StatusAsync(request.Cid.ToCid(), 0, context.CancellationToken).AsTask();

    /// <summary>See the contract.</summary>
    public override Task TrackerStatusAll(
        V1.PeerTrackerStatusAllRequest request, IServerStreamWriter<V1.PeerTrackerStatusAllResponse> responseStream, ServerCallContext context) =>
        SendAsync(
            TrackerOf(request.Peer).StatusAllAsync(request.StatusMask, 0, context.CancellationToken), responseStream, context);

    /// <summary>See the contract.</summary>
    public override Task<V1.PinInfo> TrackerRecover(V1.PeerTrackerStatusRequest request, ServerCallContext context) =>
        TrackerOf(request.Peer).RecoverAsync(request.Cid.ToCid(), 0, context.CancellationToken).AsTask();

    /// <summary>See the contract.</summary>
    public override Task TrackerRecoverAll(
        V1.PeerRequest request, IServerStreamWriter<V1.PeerTrackerStatusAllResponse> responseStream, ServerCallContext context) =>
        SendAsync(TrackerOf(request.Peer).RecoverAllAsync(0, context.CancellationToken), responseStream, context);

    /// <summary>See the contract.</summary>
    public override async Task<V1.RepoGc> RepoGc(V1.PeerRequest request, ServerCallContext context)
    {
        var result = new V1.RepoGc { Peer = request.Peer, PeerName = IsSelf(request.Peer) ? self.Name : string.Empty };
        result.Keys.Add(await DaemonOf(request.Peer).RepoGcAsync(context.CancellationToken));
        return result;
    }

    /// <summary>See the contract.</summary>
    public override async Task<V1.PeerSwarmPeersResponse> SwarmPeers(V1.PeerRequest request, ServerCallContext context)
    {
        var response = new V1.PeerSwarmPeersResponse();
        response.Peers.Add(await DaemonOf(request.Peer).SwarmPeersAsync(context.CancellationToken));
        return response;
    }

    /// <summary>See the contract.</summary>
    public override async Task<V1.PeerInfo> Id(V1.PeerRequest request, ServerCallContext context) =>
        IsSelf(request.Peer)
            ? await self.DescribeAsync(context.CancellationToken)
            : await remote.IdAsync(request.Peer.ToPeerId(), context.CancellationToken);

    /// <summary>See the contract.</summary>
    public override async Task<V1.PeerRepoStatResponse> RepoStat(V1.PeerRequest request, ServerCallContext context)
    {
        var stat = await DaemonOf(request.Peer).RepoStatAsync(context.CancellationToken);
        return new V1.PeerRepoStatResponse { RepoSize = stat.RepoSize, StorageMax = stat.StorageMax };
    }

    /// <summary>See the contract, and <see cref="PeerNetworkBinding"/>.</summary>
    public Task PutBlocks(
        IAsyncStreamReader<PutBlocksMessage> requestStream, IServerStreamWriter<V1.NetworkPutBlocksResponse> responseStream,
        ServerCallContext context) => _uploads.RelayAsync(requestStream, responseStream, context.CancellationToken);

    /// <summary>See the contract.</summary>
    public override async Task<V1.Empty> DropDestination(V1.DropDestinationRequest request, ServerCallContext context)
    {
        await _uploads.DropAsync(request);
        return new V1.Empty();
    }

    /// <summary>See the contract.</summary>
    public override async Task<V1.Empty> AbortUpload(V1.PeerAbortUploadRequest request, ServerCallContext context)
    {
        await DaemonOf(request.Peer).AbortUploadAsync(request.UploadId, context.CancellationToken);
        return new V1.Empty();
    }

    /// <summary>See the contract.</summary>
    public override Task<V1.ConnectedResponse> Connected(V1.Empty request, ServerCallContext context) =>
        Task.FromResult(Describe(peering.Network.Host));

    /// <summary>See the contract.</summary>
    public override async Task<V1.Empty> Connect(V1.ConnectRequest request, ServerCallContext context)
    {
        var address = request.Address.ToMultiaddr();
        if (address.PeerId is null)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"{address} does not end with /p2p/<peer>");
        try
        {
            await peering.Network.Host.DialAsync(address, context.CancellationToken);
            return new V1.Empty();
        }
        catch (DialException e)
        {
            throw new ClusterException(ClusterErrorKind.Unavailable, DialErrorMessages.GetMessage(e), e);
        }
    }

    private static V1.ConnectedResponse Describe(Libp2pHost host)
    {
        var response = new V1.ConnectedResponse();
        foreach (var peer in host.ConnectedPeers.Order())
        {
            var known = new V1.ConnectedResponse.Types.Peer { Id = peer.ToByteString() };
            known.Addresses.Add(host.Peerstore.Addresses(peer).Select(a => a.WithPeer(peer).ToByteString()));
            response.Peers.Add(known);
        }

        return response;
    }

    private static async Task SendAsync(
        IAsyncEnumerable<PinInfoPage> pages, IServerStreamWriter<V1.PeerTrackerStatusAllResponse> responses, ServerCallContext context)
    {
        await foreach (var page in pages)
        {
            // The pages of an older peer are cut by count only.
            foreach (var items in MessagePages.Split(page.Decode().Items))
                await responses.WriteAsync(new V1.PeerTrackerStatusAllResponse { Items = { items } }, context.CancellationToken);
        }
    }

    private bool IsSelf(ByteString peer) => peer.Span.SequenceEqual(self.Id.Bytes);

    private IPinTracker TrackerOf(ByteString peer) => IsSelf(peer) ? tracker : remote.TrackerOf(peer.ToPeerId());

    private IIpfsConnector DaemonOf(ByteString peer) => IsSelf(peer) ? daemon : remote.DaemonOf(peer.ToPeerId());
}
