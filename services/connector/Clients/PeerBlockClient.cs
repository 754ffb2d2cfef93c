using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using Ipld;

namespace Cluster.Connector.Clients;

/// <summary>Requests good blocks from other peers, through consensus.</summary>
internal sealed class PeerBlockClient(CallInvoker consensus)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(2);

    private readonly ClusterScrubService.ClusterScrubServiceClient _client = new(consensus);

    /// <summary>Returns bytes that match the CID of a block; null if no peer has them.</summary>
    /// <exception cref="IOException">Consensus did not respond.</exception>
    public async Task<byte[]?> FetchAsync(Cid block, Cid pin, CancellationToken cancellationToken)
    {
        try
        {
            var request = new FetchBlockRequest { Block = new ReadBlockRequest { Cid = block.ToByteString(), Pin = pin.ToByteString() } };
            var response = await _client.FetchBlockAsync(request, null, DateTime.UtcNow + CallTimeout, cancellationToken);
            return response.HasData ? response.Data.ToByteArray() : null;
        }
        catch (RpcException error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new IOException($"could not request block {block} from other peers: {error.Status.Detail}", error);
        }
    }
}
