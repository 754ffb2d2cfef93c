using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Sites;

/// <summary>Reads the blocks of one pin from its holders, and verifies them. No IPFS daemon fetches anything. Not thread-safe.</summary>
internal sealed class HeldBlocks(IPeerCalls calls, Cid pin, IReadOnlyList<PeerId> holders)
{
    private readonly List<PeerId> _holders = [.. holders.OrderBy(peer => peer != calls.LocalPeer)];

    /// <summary>Whether every holder has turned out to lack the protocol for blocks, as peers of v1.1.6 do.</summary>
    public bool HasOnlyOlderHolders => holders.Count > 0 && _holders.Count == 0;

    /// <exception cref="ClusterException">No holder delivers the block.</exception>
    public async Task<byte[]> ReadAsync(Cid cid, CancellationToken cancellationToken)
    {
        var request = new V1.ReadBlockRequest { Cid = cid.ToByteString(), Pin = pin.ToByteString() };
        foreach (var holder in _holders.ToArray())
        {
            var result = await calls.CallAsync(holder, BlockHandler.Method, request, cancellationToken);
            if (result.Succeeded && result.Value.HasData && BlockHash.Matches(cid, result.Value.Data.Span) != false)
                return result.Value.Data.ToByteArray();

            // A holder that has failed is asked last for the next block.
            _holders.Remove(holder);
            if (result.Error?.Kind != PeerFailure.Unsupported)
                _holders.Add(holder);
        }

        throw new ClusterException(ClusterErrorKind.Unavailable, $"no holder delivers the block {cid}");
    }
}
