using Ipld;

namespace KuboRpc;

/// <summary>The requests of <see cref="KuboClient"/> that keep and delete content, so that a simulation can answer them.</summary>
public interface IKuboStore : IKuboRepository, IBlockHasher
{
    /// <inheritdoc cref="KuboClient.IsUnpinDisabled"/>
    bool IsUnpinDisabled { get; }

    /// <inheritdoc cref="KuboClient.GetPinNameAsync"/>
    Task<string?> GetPinNameAsync(Cid cid, bool direct, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.FindPinAsync"/>
    Task<KuboPinStatus> FindPinAsync(Cid cid, int maxDepth, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.ReadLocalBlockAsync"/>
    Task<byte[]?> ReadLocalBlockAsync(Cid cid, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.FindStoredAsync"/>
    Task<Cid[]> FindStoredAsync(Cid[] blocks, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.FindMissingBlocksAsync"/>
    Task<HashSet<Cid>> FindMissingBlocksAsync(IEnumerable<Cid> blocks, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.ReadStoredNodeAsync"/>
    Task<StoredNode?> ReadStoredNodeAsync(Cid cid, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.PutBlockAsync"/>
    Task PutBlockAsync(KuboBlock block, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.LinkFileAsync"/>
    Task LinkFileAsync(Cid cid, string path, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.UnpinAsync"/>
    Task UnpinAsync(Cid cid, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.TryRemovePinAsync"/>
    Task<bool> TryRemovePinAsync(Cid cid, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.RemoveFileAsync"/>
    Task RemoveFileAsync(string path, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.RemoveBlocksAsync"/>
    Task<IReadOnlyList<(Cid Block, Cid? Pin)>> RemoveBlocksAsync(IEnumerable<Cid> blocks, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.RemoveCorruptBlocksAsync"/>
    IAsyncEnumerable<Cid> RemoveCorruptBlocksAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.RepoGcAsync(bool, CancellationToken)"/>
    IAsyncEnumerable<RepoGcItem> RepoGcAsync(bool isLimited, CancellationToken cancellationToken);
}
