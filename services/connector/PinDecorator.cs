using Ipld;
using KuboRpc;

namespace Cluster.Connector;

/// <summary>Changes how pins are made, and passes every other request on to the repository below it.</summary>
public abstract class PinDecorator(IKuboRepository kubo) : IKuboRepository
{
    protected IKuboRepository Kubo => kubo;

    /// <inheritdoc/>
    public abstract Task<KuboPinOutcome> PinAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress = null, CancellationToken cancellationToken = default);

    /// <inheritdoc/>
    public Task<RepoStat> RepoStatAsync(CancellationToken cancellationToken = default) => kubo.RepoStatAsync(cancellationToken);

    /// <inheritdoc/>
    public Task<ulong> GetStatedSizeAsync(Cid cid, bool missingOnly, CancellationToken cancellationToken = default) =>
        kubo.GetStatedSizeAsync(cid, missingOnly, cancellationToken);

    /// <inheritdoc/>
    public Task<ulong> EstimateMissingAsync(Cid cid, ulong maxFetchedBytes, CancellationToken cancellationToken) =>
        kubo.EstimateMissingAsync(cid, maxFetchedBytes, cancellationToken);

    /// <inheritdoc/>
    public Task TestWriteAsync(CancellationToken cancellationToken) => kubo.TestWriteAsync(cancellationToken);

    /// <inheritdoc/>
    public Task<bool> IsPinnedAsync(Cid cid, CancellationToken cancellationToken = default) => kubo.IsPinnedAsync(cid, cancellationToken);

    /// <inheritdoc/>
    public ulong? TakeImportedPin(Cid cid) => kubo.TakeImportedPin(cid);
}
