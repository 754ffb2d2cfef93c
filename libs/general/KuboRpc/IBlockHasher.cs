using Ipld;

namespace KuboRpc;

/// <summary>The result of reading a stored block and comparing it with its hash.</summary>
/// <param name="State">The state is <see cref="LocalBlockState.Read"/> only if the bytes match the hash.</param>
/// <param name="Size">The bytes that were read.</param>
/// <param name="Links">The distinct links; null unless the block matches its hash and can be decoded.</param>
public sealed record HashedBlock(LocalBlockState State, int Size = 0, IReadOnlyList<Cid>? Links = null)
{
    /// <summary>Whether its links state such small sizes that one request for all of them is cheaper than one for each.</summary>
    public bool HasSmallChildren { get; init; }
}

/// <summary>The requests of <see cref="KuboClient"/> that hash stored blocks, so that a simulation can answer them.</summary>
public interface IBlockHasher
{
    /// <summary>The number of blocks that are worth passing to <see cref="HashBlocksAsync"/> at once.</summary>
    int MaxHashedTogether => 1;

    /// <inheritdoc cref="KuboClient.HashBlockAsync"/>
    Task<HashedBlock> HashBlockAsync(Cid cid, CancellationToken cancellationToken);

    /// <summary>Hashes the first of some blocks, and as many of the following ones as are cheap to hash with it.</summary>
    /// <param name="cids">At least one block.</param>
    /// <param name="fromDisk">Whether to read the disk and leave the page cache alone, if the store can do that.</param>
    /// <param name="cancellationToken">Cancels the reads.</param>
    async Task<IReadOnlyList<HashedBlock>> HashBlocksAsync(IReadOnlyList<Cid> cids, bool fromDisk, CancellationToken cancellationToken) =>
        [await HashBlockAsync(cids[0], cancellationToken)];

    /// <inheritdoc cref="KuboClient.HashBelowAsync"/>
    Task HashBelowAsync(Cid root, int maxBlocks, Func<Cid, HashedBlock, Task<bool>> onBlock, CancellationToken cancellationToken) =>
        Task.CompletedTask;
}
