using Ipld;

namespace KuboRpc;

/// <summary>The requests of <see cref="KuboClient"/> on which decisions about space rest, so that a simulation can answer them.</summary>
public interface IKuboRepository
{
    /// <inheritdoc cref="KuboClient.RepoStatAsync"/>
    Task<RepoStat> RepoStatAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KuboClient.GetStatedSizeAsync"/>
    Task<ulong> GetStatedSizeAsync(Cid cid, bool missingOnly, CancellationToken cancellationToken = default);

    /// <summary>Returns a low estimate of the bytes that a pin would add. By default, all that is below a missing node counts.</summary>
    /// <param name="cid">The root, which is stored.</param>
    /// <param name="maxFetchedBytes">The bytes of missing nodes that may be fetched in order to look below them.</param>
    /// <param name="cancellationToken">Stops the work of the IPFS daemon.</param>
    Task<ulong> EstimateMissingAsync(Cid cid, ulong maxFetchedBytes, CancellationToken cancellationToken) =>
        GetStatedSizeAsync(cid, missingOnly: true, cancellationToken);

    /// <summary>Has the IPFS daemon write a tiny block that it does not have yet. The next garbage collection deletes it.</summary>
    Task TestWriteAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc cref="KuboClient.IsPinnedAsync"/>
    Task<bool> IsPinnedAsync(Cid cid, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KuboClient.PinAsync"/>
    Task<KuboPinOutcome> PinAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KuboClient.TakeImportedPin"/>
    ulong? TakeImportedPin(Cid cid);
}
