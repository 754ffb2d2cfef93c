using Ipld;

namespace KuboRpc;

/// <summary>The requests of <see cref="KuboClient"/> on which decisions about space rest, so that a simulation can answer them.</summary>
public interface IKuboRepository
{
    /// <inheritdoc cref="KuboClient.RepoStatAsync"/>
    Task<RepoStat> RepoStatAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KuboClient.GetStatedSizeAsync"/>
    Task<ulong> GetStatedSizeAsync(Cid cid, bool missingOnly, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KuboClient.IsPinnedAsync"/>
    Task<bool> IsPinnedAsync(Cid cid, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KuboClient.PinAsync"/>
    Task<KuboPinOutcome> PinAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="KuboClient.TakeImportedPin"/>
    ulong? TakeImportedPin(Cid cid);
}
