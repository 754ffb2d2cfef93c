using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.IpfsUploads;
using Ipld;
using KuboRpc;
using Claim = Cluster.Contracts.V1.KeepUploadRequest.Types.Claim;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Passes the steps of the product's importer on, except those that a kill or a <see cref="BrokenFeature"/> changes.</summary>
internal sealed class SimUploadKeeper(IUploadKeeper inner, PeerProcess process) : IUploadKeeper
{
    public async Task<IAdmittedUpload> AdmitAsync(bool isSmall, CancellationToken cancellationToken) =>
        new Upload(await inner.AdmitAsync(isSmall, cancellationToken), process);

    public Task HealAsync(HealUploadRequest request, CancellationToken cancellationToken) =>
        process.Machine.Cluster.BrokenFeature == BrokenFeature.UploadsSkipHealing
            ? Task.CompletedTask
            : inner.HealAsync(request, cancellationToken);

    private sealed class Upload(IAdmittedUpload inner, PeerProcess process) : IAdmittedUpload
    {
        private Claim? _lateClaim;

        public IReadOnlyCollection<Cid> KnownRoots => inner.KnownRoots;

        public Task<IReadOnlyList<Cid>> DeclareAsync(Claim claim, bool isNewContent, CancellationToken cancellationToken)
        {
            if (process.Machine.Cluster.BrokenFeature != BrokenFeature.ImportsBeforeClaim || claim.End?.Pinning != UploadPinning.Roots)
                return inner.DeclareAsync(claim, isNewContent, cancellationToken);
            _lateClaim = claim;
            return Task.FromResult<IReadOnlyList<Cid>>([.. claim.End.Roots.Select(root => root.ToCid())]);
        }

        public async Task CompleteAsync(KuboImportResult stored)
        {
            if (_lateClaim is not null)
                await inner.DeclareAsync(_lateClaim, isNewContent: false, process.Killed);
            await inner.CompleteAsync(stored);
        }

        // The tasks of a killed peer end with exceptions, whose handlers a real process would never reach.
        public Task FailAsync(string fullDiskError, bool hasDaemonFailed = false) =>
            process.IsAlive ? inner.FailAsync(fullDiskError, hasDaemonFailed) : Task.CompletedTask;

        public ValueTask<bool> MustPauseAsync(bool isLast, CancellationToken cancellationToken) =>
            inner.MustPauseAsync(isLast, cancellationToken);

        public Task PauseAsync(CancellationToken cancellationToken) => inner.PauseAsync(cancellationToken);

        public void Dispose() => inner.Dispose();
    }
}
