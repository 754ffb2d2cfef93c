using Cluster.Contracts.V1;
using Grpc.Core;
using KuboRpc;

namespace Cluster.IpfsUploads;

/// <summary>The connector as the <see cref="UploadImporter"/> uses it, in the same process or over gRPC.</summary>
public interface IUploadKeeper
{
    /// <summary>Waits until an upload may send blocks. No garbage is collected until the result pauses or is disposed.</summary>
    /// <param name="isSmall">Whether the upload needs only one request, and so never pauses.</param>
    /// <param name="cancellationToken">Cancelled with the upload.</param>
    /// <exception cref="RpcException">The peer is full.</exception>
    Task<IAdmittedUpload> AdmitAsync(bool isSmall, CancellationToken cancellationToken);

    /// <summary>Returns the writer of files for an admitted stream, or null if all its blocks travel in the import.</summary>
    ValueTask<IImportBypass?> OpenWriterAsync(CancellationToken cancellationToken) => new((IImportBypass?)null);

    /// <summary>Heals the copies that an upload has met. Dispose the upload first, because no block is deleted while one is open.</summary>
    /// <exception cref="RpcException">A copy stays damaged, and the upload has lost its pins.</exception>
    Task HealAsync(HealUploadRequest request, CancellationToken cancellationToken);
}
