using Ipld;
using KuboRpc;

namespace Cluster.Connector.Resuming;

/// <summary>The steps of a continued fetch that need the peer's own Kubo, so that a simulation can answer them.</summary>
internal interface IResumingKubo
{
    /// <summary>Returns the length of a block's file; null if it has none.</summary>
    long? GetFileSize(Multihash block);

    /// <summary>Has Kubo fetch one block. Returns false if it has found none within <c>pin_timeout</c>.</summary>
    Task<bool> TryFetchAsync(Cid block, CancellationToken cancellationToken);

    /// <summary>Replaces a damaged block of a pin by that of another peer. Returns the reason why it could not, or null.</summary>
    Task<string?> HealAsync(Cid block, Cid pin, CancellationToken cancellationToken);

    /// <inheritdoc cref="KuboClient.PutPinnedAsync"/>
    Task PutPinnedAsync(KuboBlock node, CancellationToken cancellationToken);
}
