using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Ipld;

namespace Cluster.Gateway.Clients;

/// <summary>Reads a few hashed blocks of a pin from its holders. The caller must know that they belong to that pin.</summary>
internal static class PinnedBlocks
{
    /// <summary>The most blocks to ask for at once, because they are all kept in memory.</summary>
    public const int BatchSize = 8;

    /// <summary>Returns the blocks in the given order, with null for one that no peer has sent.</summary>
    public static async Task<ByteString?[]> FetchBlocksAsync(
        this ServiceClients peer, Cid pin, IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        var request = new FetchBlocksRequest { Pin = pin.ToByteString(), Cids = { cids.Select(static cid => cid.ToByteString()) } };
        var (service, blocks) = (new ClusterBlockService.ClusterBlockServiceClient(peer.Consensus), new ByteString?[cids.Count]);
        await foreach (var response in peer.ReadAsync(service.FetchBlocks, request, cancellationToken))
        {
            foreach (var item in response.Items)
                blocks[item.Index] = item.Data;
        }

        return blocks;
    }
}
