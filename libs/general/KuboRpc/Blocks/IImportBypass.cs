using Ipld;

namespace KuboRpc;

/// <summary>
/// Stores blocks of one import in the repository of the IPFS daemon without sending them. The import still opens its requests, which
/// keep the garbage collection away, and still has the IPFS daemon walk and pin the roots. Not thread-safe.
/// </summary>
/// <remarks>The methods fail with a <see cref="BlockWriteException"/> if the disk does. The disposal drops what was not flushed.</remarks>
public interface IImportBypass : IAsyncDisposable
{
    /// <summary>Whether the repository lacked one of the stored blocks.</summary>
    bool HasStoredMissing { get; }

    /// <summary>The first blocks whose stored bytes were wrong or unreadable, and have been replaced.</summary>
    IReadOnlyCollection<Cid> Replaced { get; }

    /// <summary>Returns whether a block is of a kind that is stored here, and so is compared with its stored copy here too.</summary>
    bool Takes(KuboBlock block);

    /// <summary>Called in each request before its first block, when the IPFS daemon has stopped collecting garbage for it.</summary>
    Task BeginRequestAsync(CancellationToken cancellationToken);

    /// <summary>Begins to store a block, whose memory is free afterwards. Returns false if it has to travel in the request.</summary>
    ValueTask<bool> TryStoreAsync(KuboBlock block, CancellationToken cancellationToken);

    /// <summary>Waits until all blocks so far are in the repository and would survive a power cut.</summary>
    Task FlushAsync(CancellationToken cancellationToken);
}
