using Google.Protobuf;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Clients;

/// <summary>The IPFS daemon of a peer, through its connector.</summary>
public interface IIpfsConnector
{
    /// <summary>Returns id and addresses of the IPFS daemon. If it is unavailable, the response contains the error.</summary>
    ValueTask<V1.IpfsId> IdAsync(CancellationToken cancellationToken);

    /// <summary>The CID that a path leads to.</summary>
    ValueTask<Cid> ResolveAsync(string path, CancellationToken cancellationToken);

    /// <summary>The bytes of a block.</summary>
    ValueTask<ReadOnlyMemory<byte>> GetBlockAsync(Cid cid, CancellationToken cancellationToken);

    /// <summary>Collects garbage; what was removed and what could not be.</summary>
    ValueTask<IReadOnlyList<V1.RepoGcKey>> RepoGcAsync(CancellationToken cancellationToken);

    /// <summary>Returns the ids of the peers that the IPFS daemon is connected to.</summary>
    ValueTask<IReadOnlyList<string>> SwarmPeersAsync(CancellationToken cancellationToken);

    /// <summary>Returns used and maximum size of the repository in bytes.</summary>
    ValueTask<V1.RepoStatResponse> RepoStatAsync(CancellationToken cancellationToken);

    /// <summary>Stores and pins blocks. Reads the source only as fast as the IPFS daemon accepts them. Completes when all are stored.</summary>
    /// <param name="blocks">Groups of blocks; at least one block. The memory of a group is in use until the next one is requested.</param>
    /// <param name="getEnd">Called after the last block; returns null if the sender names no roots.</param>
    /// <param name="written">Receives the number of newly stored blocks; an IPFS daemon may report all at the end.</param>
    /// <param name="cancellationToken">Cancels storing; stored blocks stay.</param>
    /// <returns>Whether the blocks are pinned as the sender has asked. Older peers only store them.</returns>
    Task<bool> PutBlocksAsync(
        IAsyncEnumerable<IReadOnlyList<V1.Block>> blocks, Func<V1.UploadEnd?> getEnd, Action<long> written, CancellationToken cancellationToken);

    /// <summary>Removes the pins of an upload whose roots did not enter the pinset.</summary>
    Task AbortUploadAsync(ByteString uploadId, CancellationToken cancellationToken);
}
