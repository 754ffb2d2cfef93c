using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.BlockStores;

/// <summary>The stored bytes of one of several requested blocks. They have not been hashed.</summary>
/// <param name="Index">The position of the block in the request.</param>
/// <param name="State">Whether it has been read.</param>
/// <param name="Data">Empty unless it has been read.</param>
public readonly record struct StoredBlock(int Index, LocalBlockState State, ReadOnlyMemory<byte> Data = default);

/// <summary>
/// Gives and takes the blocks of the IPFS daemon, through its API or in its files. No read fetches a block. A block on Kubo's denylist
/// counts as missing, except for hashing. Errors are <see cref="KuboException"/>. Thread-safe.
/// </summary>
public partial interface IBlockStore : IBlockHasher
{
    /// <summary>Whether reading block by block is cheaper than leaving a whole walk to the IPFS daemon.</summary>
    bool ReadsCheaply { get; }

    /// <summary>Returns which work goes through the API, and why.</summary>
    ValueTask<DescribeBlockAccessResponse> DescribeAsync(CancellationToken cancellationToken);

    /// <summary>Passes on each of some blocks, one at a time and in any order. Each is valid until its task completes.</summary>
    Task ReadAsync(IReadOnlyList<Cid> cids, Func<StoredBlock, Task> onBlock, CancellationToken cancellationToken);

    /// <summary>
    /// Returns the bytes of some blocks, with null for one that is missing or not known to match its hash. The blocks after such a one may
    /// be null too, because they are probably elsewhere as well.
    /// </summary>
    Task<byte[]?[]> ReadHashedAsync(IReadOnlyList<Cid> cids, BlockReading reading, CancellationToken cancellationToken);

    /// <summary>
    /// Passes on those of many blocks that are cheaper to read together, which may be none. They are hashed and have raw CIDs, and each is
    /// valid until its task completes. Kubo's denylist does not apply to them.
    /// </summary>
    Task ReadTogetherAsync(IReadOnlyList<Cid> cids, Func<KuboBlock, Task> onBlock, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.RequireNotBlockedAsync"/>
    Task RequireNotBlockedAsync(Cid root, string path, CancellationToken cancellationToken);
}
