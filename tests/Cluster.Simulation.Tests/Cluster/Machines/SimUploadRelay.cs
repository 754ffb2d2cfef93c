using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Services;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Runs the product's relay and fan-out of uploads over the simulated links.</summary>
internal sealed class SimUploadRelay(PeerProcess process, SimPeerLinks links) : PeerNetwork.PeerNetworkBase
{
    private UploadRelay Relay => field ??= new(
        peer => new RemoteDaemon(process, links, peer),
        new TrustPolicy(process.Consensus, process.Machine.Cluster.Settings.Cluster).CountsCopiesOf,
        process.Clock,
        new SimLogger(process));

    public override Task PutBlocks(
        IAsyncStreamReader<NetworkPutBlocksRequest> requestStream, IServerStreamWriter<NetworkPutBlocksResponse> responseStream,
        ServerCallContext context) => Relay.RelayAsync(new MessageReader(requestStream), responseStream, context.CancellationToken);

    public override async Task<Empty> DropDestination(DropDestinationRequest request, ServerCallContext context)
    {
        process.Machine.Cluster.Count("destinations dropped beside others");
        await Relay.DropAsync(request);
        return new();
    }

    public override async Task<Empty> AbortUpload(PeerAbortUploadRequest request, ServerCallContext context)
    {
        var abort = new AbortUploadRequest { UploadId = request.UploadId };
        await links.CallAsync(request.Peer.ToPeerId(), server => server.Connector.AbortUpload(abort, context), context.CancellationToken);
        return new();
    }

    private sealed class MessageReader(IAsyncStreamReader<NetworkPutBlocksRequest> requests) : IAsyncStreamReader<PutBlocksMessage>
    {
        public PutBlocksMessage Current { get; private set; } = null!;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (!await requests.MoveNext(cancellationToken))
                return false;
            Current = PutBlocksMessage.Read(new(requests.Current.ToByteArray()));
            return true;
        }
    }

    /// <summary>Takes the place of the libp2p stream. The other peer stores the blocks when all have arrived.</summary>
    private sealed class RemoteDaemon(PeerProcess process, SimPeerLinks links, PeerId peer) : IIpfsConnector
    {
        public async Task<bool> PutBlocksAsync(
            IAsyncEnumerable<IReadOnlyList<Block>> blocks, Func<UploadEnd?> getEnd, Action<long> written,
            CancellationToken cancellationToken)
        {
            List<Block> sent = [];
            await foreach (var part in blocks.WithCancellation(cancellationToken))
            {
                // The data is valid only until the next part is requested.
                sent.AddRange(part.Select(static block => new Block { Cid = block.Cid, Data = ByteString.CopyFrom(block.Data.Span) }));
                await process.Machine.Cluster.Slowness.SendAsync(process, peer, part, cancellationToken);
            }

            await links.CallAsync(
                peer,
                server => server.Older?.ReceiveAsync(sent, getEnd()!) ?? server.Connector.ReceiveAsync(sent, getEnd()!, cancellationToken),
                cancellationToken);
            written(sent.Count);
            return !process.Machine.Cluster.OlderPeers.Ids.Contains(peer);
        }

        public ValueTask<IpfsId> IdAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        public ValueTask<Cid> ResolveAsync(string path, CancellationToken cancellationToken) => throw new NotSupportedException();

        public ValueTask<ReadOnlyMemory<byte>> GetBlockAsync(Cid cid, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public ValueTask<IReadOnlyList<RepoGcKey>> RepoGcAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        public ValueTask<IReadOnlyList<string>> SwarmPeersAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        public ValueTask<RepoStatResponse> RepoStatAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task AbortUploadAsync(ByteString uploadId, CancellationToken cancellationToken) => throw new NotSupportedException();
    }
}
