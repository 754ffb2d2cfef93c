using Ipld;
using KuboRpc;

namespace Cluster.Connector.Deletion;

/// <summary>
/// The peer's own Kubo and its directory of blocks, as far as a collection by the peer needs them. Requests fail with a
/// <see cref="KuboException"/>, and the work on files with an <see cref="IOException"/> or an <see cref="UnauthorizedAccessException"/>.
/// </summary>
public interface IOwnKubo
{
    /// <summary>
    /// Proves that this run of Kubo notices a file that is moved away. Returns null, or the reason why only Kubo itself may collect.
    /// </summary>
    Task<string?> FindObstacleAsync(CancellationToken cancellationToken);

    /// <summary>Lists the recursive and the direct pins. Unlike Kubo's own list, this one cannot end early without an error.</summary>
    IAsyncEnumerable<KuboPin> ListPinsAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.GetFilesRootAsync"/>
    Task<Cid> GetFilesRootAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.ListRequestsAsync"/>
    Task<IReadOnlyList<KuboRequest>> ListRequestsAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.KeepRequestsAsync"/>
    Task KeepRequestsAsync(TimeSpan time, CancellationToken cancellationToken);

    /// <summary>Lists the blocks that have a file. Each subdirectory is read when its turn comes.</summary>
    IEnumerable<IReadOnlyList<Multihash>> ListFiles();

    /// <summary>Returns whether a block has a file outside the trash.</summary>
    bool HasFile(Multihash hash);

    /// <summary>Returns the bytes of a block's file without checking them, or null if there is none outside the trash.</summary>
    byte[]? ReadFile(Multihash hash);

    /// <summary>Moves the file of a block into the trash. Returns false if it has none.</summary>
    bool TryMoveToTrash(Multihash hash);

    /// <summary>Moves a file back from the trash, unless the block has a new one.</summary>
    void Restore(Multihash hash);

    /// <summary>Moves back every file of the trash.</summary>
    void RestoreAll();

    /// <summary>Deletes files from the trash, and returns those that were there.</summary>
    IReadOnlyList<Multihash> DeleteFromTrash(IReadOnlyCollection<Multihash> hashes);
}
