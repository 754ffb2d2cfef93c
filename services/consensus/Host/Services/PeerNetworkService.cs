using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Implements <c>ipfscluster.v1.PeerNetwork</c>: the calls of the gateway to the connectors of all peers.</summary>
[BindServiceMethod(typeof(PeerNetworkBinding), nameof(PeerNetworkBinding.BindService))]
public class PeerNetworkService(
    LocalPeer self, IIpfsConnector daemon, IRemotePeers remote, IConsensus consensus, ClusterOptions options, ILoggerFactory loggers)
    : V1.PeerNetwork.PeerNetworkBase
{
    private readonly UploadRelay _uploads = new(
        peer => peer == self.Id ? daemon : remote.DaemonOf(peer), new TrustPolicy(consensus, options).CountsCopiesOf, TimeProvider.System,
        loggers.CreateLogger("cluster"));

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

    private bool IsSelf(ByteString peer) => peer.Span.SequenceEqual(self.Id.Bytes);

    private IIpfsConnector DaemonOf(ByteString peer) => IsSelf(peer) ? daemon : remote.DaemonOf(peer.ToPeerId());
}
