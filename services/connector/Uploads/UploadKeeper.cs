using Cluster.Connector.BlockStores;
using Cluster.Connector.Healing;
using Cluster.Connector.HostedServices;
using Cluster.Connector.Space;
using Cluster.Contracts.V1;
using Cluster.IpfsUploads;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Uploads;

/// <summary>Gives each <see cref="UploadImporter"/> of this peer its room, its pins and its healing. Thread-safe.</summary>
/// <param name="admission">Decides when uploads may send blocks.</param>
/// <param name="pins">Decides and journals their pins.</param>
/// <param name="stopping">Cancelled when the process stops.</param>
public sealed class UploadKeeper(UploadAdmission admission, PinKeeper pins, CancellationToken stopping) : IUploadKeeper
{
    /// <summary>Decides when uploads may send blocks.</summary>
    public UploadAdmission Admission => admission;

    /// <summary>Heals copies as <see cref="UploadHealer.HealAsync"/> does; null without healing.</summary>
    public Func<HealUploadRequest, CancellationToken, Task<RpcException?>>? Healer { get; init; }

    /// <summary>Without it, all blocks travel in the import.</summary>
    public IBlockStore? Blocks { get; init; }

    /// <summary>Without it, every upload looks for existing pins of its roots.</summary>
    public KnownDamage? Damage { get; init; }

    /// <summary>Counts small uploads and those of other services. The <see cref="KuboClient"/> counts its own streams.</summary>
    public ConnectorObserver? Observer { get; init; }

    /// <inheritdoc/>
    public async Task<IAdmittedUpload> AdmitAsync(bool isSmall, CancellationToken cancellationToken) => isSmall
        ? Begin(await admission.BeginSmallAsync(cancellationToken), Observer)
        : Begin(await admission.BeginAsync(cancellationToken), observer: null);

    /// <summary>Admits an upload whose blocks another service sends to the IPFS daemon.</summary>
    public async Task<IAdmittedUpload> AdmitDirectAsync(CancellationToken cancellationToken) =>
        Begin(await admission.BeginAsync(cancellationToken), Observer);

    /// <inheritdoc/>
    public ValueTask<IImportBypass?> OpenWriterAsync(CancellationToken cancellationToken) =>
        Blocks is null ? default : Blocks.OpenWriterAsync(cancellationToken);

    /// <inheritdoc/>
    public async Task HealAsync(HealUploadRequest request, CancellationToken cancellationToken)
    {
        if (Healer is null || await Healer(request, cancellationToken) is not { } damage)
            return;
        await pins.AbortAsync(request.UploadId, cancellationToken);
        throw damage;
    }

    private AdmittedUpload Begin(UploadAdmission.Upload pacer, ConnectorObserver? observer)
    {
        observer?.BlockStreamOpened();
        pins.Settler.CountReceiving(1);
        return new(this, pins, pacer, observer, stopping);
    }

    private sealed class AdmittedUpload(
        UploadKeeper keeper, PinKeeper pins, UploadAdmission.Upload pacer, ConnectorObserver? observer, CancellationToken stopping)
        : IAdmittedUpload
    {
        private readonly UploadSession _session = pins.BeginUpload();
        private int _isDisposed;

        public IReadOnlyCollection<Cid> KnownRoots => _session.KnownRoots;

        public async Task<IReadOnlyList<Cid>> DeclareAsync(
            KeepUploadRequest.Types.Claim declaration, bool isNewContent, CancellationToken cancellationToken)
        {
            // Only an upload that can pause may wait for room.
            if (!pacer.IsPaced && await pins.Room.FindFullAsync(cancellationToken) is { } stat)
                throw await keeper.Admission.DescribeAsync(stat, cancellationToken);

            // A pin of content that has no stored block keeps nothing. It matters only if the tracker has to hear of its healing.
            _session.SkipsPinLookups = isNewContent && keeper.Damage?.IsAbsent() == true;
            return await _session.DeclareAsync(declaration, cancellationToken);
        }

        public ValueTask<bool> MustPauseAsync(bool isLast, CancellationToken cancellationToken) =>
            pacer.MustPauseAsync(isLast, cancellationToken);

        public ValueTask<bool> MustPauseWhileIdleAsync(CancellationToken cancellationToken) =>
            pacer.MustPauseWhileIdleAsync(cancellationToken);

        public Task BeginRequestAsync(CancellationToken cancellationToken) => pacer.BeginRequestAsync(cancellationToken);

        public Task PauseAsync(CancellationToken cancellationToken) => pacer.PauseAsync(cancellationToken);

        public Task CompleteAsync(KuboImportResult stored)
        {
            observer?.BlocksWritten(stored.Blocks, stored.Bytes);
            return Task.CompletedTask;
        }

        public Task FailAsync(string fullDiskError, bool hasDaemonFailed = false)
        {
            observer?.BlockStreamFailed();
            if (fullDiskError.Length > 0)
                pins.Room.OnDiskFull(fullDiskError);
            if (hasDaemonFailed)
                pins.Room.OnWriteFailed();
            return pins.FailAsync(_session, stopping);
        }

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isDisposed, 1) == 1)
                return;
            pins.Settler.CountReceiving(-1);
            observer?.BlockStreamEnded();
            _session.Dispose();
            pacer.Dispose();
        }
    }
}
