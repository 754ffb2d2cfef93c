using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Grpc.Core;
using Ipld;
using Libp2p.Transfers;

namespace Cluster.Connector.Clients;

/// <summary>Requests good blocks from other peers, through consensus.</summary>
internal sealed class PeerBlockClient(CallInvoker consensus, TimeProvider timeProvider)
{
    private readonly ProbedLiveness _consensus = ServiceLiveness.Create(consensus, timeProvider);
    private readonly ClusterScrubService.ClusterScrubServiceClient _client = new(consensus);

    /// <summary>Returns bytes that match the CID of a block; null if no peer has them.</summary>
    /// <exception cref="IOException">Consensus did not respond.</exception>
    public async Task<byte[]?> FetchAsync(Cid block, Cid pin, CancellationToken cancellationToken)
    {
        try
        {
            var request = new FetchBlockRequest { Block = new ReadBlockRequest { Cid = block.ToByteString(), Pin = pin.ToByteString() } };
            var response = await _consensus.CallAsync(
                options => _client.FetchBlockAsync(request, options), timeProvider, cancellationToken);
            return response.HasData ? response.Data.ToByteArray() : null;
        }
        catch (RpcException error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new IOException($"could not request block {block} from other peers: {error.Status.Detail}", error);
        }
    }
}
