using Cluster.Connector.Blocks;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>The IPFS daemon as healing uses it. Errors are <see cref="KuboException"/>.</summary>
public interface IBlockRepository
{
    /// <summary>Whether the configuration allows removing a pin.</summary>
    bool MayUnpin { get; }

    /// <summary>Hashes blocks, and knows their links.</summary>
    BlockIndex Blocks { get; }

    /// <summary>Returns the stored bytes of a block; null if it is missing or unreadable.</summary>
    Task<byte[]?> ReadAsync(Cid cid, CancellationToken cancellationToken);

    /// <summary>Fetches a missing block from the IPFS network. Returns false if it is not found in time.</summary>
    Task<bool> TryFetchAsync(Cid cid, CancellationToken cancellationToken);

    /// <summary>Stores a block, unless there is one with its CID.</summary>
    Task PutAsync(KuboBlock block, CancellationToken cancellationToken);

    /// <summary>Tries to replace the stored bytes of a block by good ones in one step, which touches no pin.</summary>
    /// <returns>True if the block's file was replaced. False if it was only offered to an IPFS daemon that may ignore it.</returns>
    Task<bool> OverwriteAsync(KuboBlock block, CancellationToken cancellationToken);

    /// <summary>Removes the stored forms of good blocks. Returns those that stay, with the pin that holds each if it is known.</summary>
    Task<IReadOnlyList<(Cid Block, Cid? Pin)>> RemoveAsync(IReadOnlyList<KuboBlock> blocks, CancellationToken cancellationToken);

    /// <summary>Streams the corrupt blocks of the whole repository, and deletes them if that is requested.</summary>
    IAsyncEnumerable<Cid> VerifyAllAsync(bool remove, CancellationToken cancellationToken);

    /// <summary>Returns the recursive or direct pin of a CID; null if it has none.</summary>
    Task<SuspendedPin?> FindPinAsync(Cid cid, CancellationToken cancellationToken);

    /// <summary>Stores further nodes, and keeps all that they or the pin link from garbage collection.</summary>
    Task ProtectAsync(SuspendedPin pin, IReadOnlyList<KuboBlock> aliases, CancellationToken cancellationToken);

    /// <summary>Ends all protection of a pin.</summary>
    Task UnprotectAsync(SuspendedPin pin, CancellationToken cancellationToken);

    /// <summary>Removes a pin.</summary>
    Task UnpinAsync(SuspendedPin pin, CancellationToken cancellationToken);

    /// <summary>Pins again, unless the pin exists.</summary>
    Task PinAsync(SuspendedPin pin, CancellationToken cancellationToken);
}
